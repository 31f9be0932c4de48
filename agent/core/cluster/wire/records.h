// Encodes and decodes Serf's messages and query payloads from field tables. An error names the
// message and the field (docs/protocol/serf.md section 1.3).
#pragma once

#include "agent/core/cluster/wire/messages.h"
#include "swim/base/result.h"
#include "swim/wire/fields.h"

namespace muster::cluster {

using swim::AsRecord;
using swim::Field;
using swim::field;

Error record_error(const char* name, const swim::FieldError& error, const swim::MsgpackReader& in);
Error type_error(const char* name, BytesView message);

inline bool has_type(BytesView message, MessageType type) {
    return message.starts_with(static_cast<char>(type));
}

// Decodes a record that has no type byte.
template <const auto& Table, class T = AsRecord<Table>::Type>
Result<T> decode_record(const char* name, swim::MsgpackReader& in) {
    T record;
    swim::FieldError error;
    if (!AsRecord<Table>::read(in, record, error))
        return record_error(name, error, in);
    return record;
}

// REQUIRES: no field is read with AsBytes, which may need scratch space.
template <const auto& Table>
auto decode_record(const char* name, BytesView bytes) {
    swim::Scratch unused;
    swim::MsgpackReader in(bytes, unused);
    return decode_record<Table>(name, in);
}

template <const auto& Table, class T = AsRecord<Table>::Type>
Result<T> decode_typed(const char* name, MessageType type, BytesView message,
                       swim::Scratch& scratch) {
    if (!has_type(message, type))
        return type_error(name, message);
    swim::MsgpackReader in(message.substr(1), scratch);
    return decode_record<Table>(name, in);
}

// Appends the byte `type` and the record.
template <const auto& Table>
void encode_typed(auto type, const typename AsRecord<Table>::Type& record, Bytes& out) {
    out.push_back(static_cast<char>(type));
    AsRecord<Table>::write(record, out);
}

}  // namespace muster::cluster
