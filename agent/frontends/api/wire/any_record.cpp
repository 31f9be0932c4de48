#include "agent/frontends/api/wire/any_record.h"

namespace muster::api {

namespace {

void write_any(format::Encoder& encoder, const Value& value) {
    if (const Value::Map* map = value.map()) {
        encoder.begin_map(map->size());
        for (const Value::Field& field : *map) {
            encoder.key(field.key);
            write_any(encoder, field.value);
        }
        encoder.end_map();
    } else if (const Value::List* list = value.list()) {
        encoder.begin_list(list->size());
        for (const Value& element : *list)
            write_any(encoder, element);
        encoder.end_list();
    } else if (const Bytes* text = value.text()) {
        encoder.text(*text);
    } else if (const bool* flag = value.boolean()) {
        encoder.boolean(*flag);
    } else if (const std::optional<std::uint64_t> natural = value.uint()) {
        encoder.uint(*natural);
    } else if (const std::optional<std::int64_t> negative = value.integer()) {
        encoder.integer(*negative);
    } else if (const std::optional<double> fraction = value.number()) {
        encoder.float64(*fraction);
    } else {
        encoder.nil();
    }
}

}  // namespace

void write_value(const FieldWriter& writer, const AnyRecord& record) {
    write_any(writer.encoder, record.value);
}

std::string json_line(const Value& record) {
    std::string line;
    format::JsonEncoder json(line);
    write_any(json, record);
    return line += '\n';
}

}  // namespace muster::api
