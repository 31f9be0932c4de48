// AnyRecord is a field that holds another command's request or reply, whatever its type.
#pragma once

#include "agent/frontends/api/wire/schema.h"

namespace muster::api {

struct AnyRecord {
    Value value = Value(Value::Map());

    void read(RecordReader& reader) { value = reader.record(); }
};

void write_value(const FieldWriter& writer, const AnyRecord& record);
// Returns the record as the JSON-lines API has it, with a line feed.
std::string json_line(const Value& record);

}  // namespace muster::api
