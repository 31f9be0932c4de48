#include "agent/api/server/history_replies.h"

#include "agent/cluster/tags.h"
#include "agent/format/escape.h"
#include "agent/ring/member_set.h"

namespace muster::api {

namespace {

void write_tags(format::Encoder& encoder, std::string_view key, BytesView encoded) {
    const cluster::Tags tags = encoded.empty() ? cluster::Tags() : cluster::decode_tags(encoded);
    const std::vector<format::TextPair> pairs(tags.begin(), tags.end());
    encoder.key(key);
    encoder.text_map(pairs);
}

void write_fingerprint(format::Encoder& encoder, std::string_view key,
                       const history::Change& change, std::uint64_t fingerprint) {
    encoder.key(key);
    if (change.kind == history::Kind::Ring)
        encoder.text(ring::fingerprint_text(fingerprint));
    else
        encoder.nil();
}

}  // namespace

void write_change(format::Encoder& encoder, const history::Change& change) {
    encoder.begin_map(21);
    encoder.text_field("Addr", change.endpoint.plain().ip_text());
    encoder.text_field("By", change.by);
    encoder.text_field("Cause", change.cause);
    encoder.integer_field("Clock", change.clock_ns);
    encoder.text_field("Event", to_string(change.kind));
    write_fingerprint(encoder, "Fingerprint", change, change.number);
    write_fingerprint(encoder, "FingerprintBefore", change, change.number_before);
    encoder.text_field("From", to_string(change.from));
    encoder.uint_field("Health", change.health);
    encoder.uint_field("Incarnation", change.incarnation);
    encoder.uint_field("Number", change.kind == history::Kind::Ring ? 0 : change.number);
    encoder.uint_field("NumberBefore",
                       change.kind == history::Kind::Ring ? 0 : change.number_before);
    encoder.text_list_field("Others", change.others);
    encoder.payload_field("Payload", change.payload);
    encoder.uint_field("Port", change.endpoint.port());
    encoder.uint_field("Seq", change.seq);
    encoder.text_field("Subject", change.subject);
    write_tags(encoder, "Tags", change.tags);
    if (change.tags_before) {
        write_tags(encoder, "TagsBefore", *change.tags_before);
    } else {
        encoder.key("TagsBefore");
        encoder.nil();
    }
    encoder.integer_field("Time", change.wall_ns);
    encoder.text_field("To", to_string(change.to));
    encoder.end_map();
}

}  // namespace muster::api
