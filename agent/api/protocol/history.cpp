#include "agent/api/protocol/history.h"

#include "agent/cluster/tags/tags.h"
#include "agent/ring/member_set.h"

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

history::ChangeRecord record_of(const history::Change& change) {
    const auto tags_of = [](BytesView encoded) {
        return encoded.empty() ? cluster::Tags() : cluster::decode_tags(encoded);
    };
    history::ChangeRecord record;
    record.seq = change.seq;
    record.wall_ns = change.wall_ns;
    record.clock_ns = change.clock_ns;
    record.event = to_string(change.kind);
    record.subject = change.subject;
    record.from = to_string(change.from);
    record.to = to_string(change.to);
    record.incarnation = change.incarnation;
    record.addr = change.endpoint.plain().ip_text();
    record.port = change.endpoint.port();
    record.cause = change.cause;
    record.by = change.by;
    record.others = change.others;
    record.health = change.health;
    record.tags = tags_of(change.tags);
    if (change.tags_before)
        record.tags_before = tags_of(*change.tags_before);
    record.payload = change.payload;
    if (change.kind == history::Kind::Ring) {
        record.fingerprint = ring::fingerprint_text(change.number);
        record.fingerprint_before = ring::fingerprint_text(change.number_before);
    } else {
        record.number = change.number;
        record.number_before = change.number_before;
    }
    return record;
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
