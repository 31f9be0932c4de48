#include "agent/frontends/api/protocol/history.h"

namespace muster::api {

template <>
Fields fields_of(history::ChangeRecord& record) {
    return {{"Seq", record.seq},
            {"Time", record.wall_ns},
            {"Clock", record.clock_ns},
            {"Event", record.event},
            {"Subject", record.subject},
            {"From", record.from},
            {"To", record.to},
            {"Incarnation", record.incarnation},
            {"Addr", record.addr},
            {"Port", record.port},
            {"Cause", record.cause},
            {"By", record.by},
            {"Others", record.others},
            {"Health", record.health},
            {"Tags", record.tags},
            {"TagsBefore", record.tags_before},
            {"Number", record.number},
            {"NumberBefore", record.number_before},
            {"Fingerprint", record.fingerprint, Field::NullIfEmpty},
            {"FingerprintBefore", record.fingerprint_before, Field::NullIfEmpty},
            {"Payload", record.payload, Field::Payload}};
}

template <>
void write_value(const FieldWriter& writer, const history::ChangeRecord& value) {
    if (writer.json)
        history::write_json(writer.encoder, value);
    else
        write_fields(writer, const_fields(value));
}

std::string gap_json(std::uint64_t from, std::optional<std::uint64_t> to) {
    return json_object([&](format::JsonEncoder& json) {
        json.key("gap");
        json.begin_map(0);
        json_field(json, "from", from);
        json_field(json, "to", to);
        json.end_map();
    });
}

}  // namespace muster::api
