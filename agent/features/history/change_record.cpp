#include "agent/features/history/change_record.h"

#include <limits>
#include "agent/core/cluster/tags/tags.h"
#include "agent/core/ring/member_set.h"
#include "agent/features/history/marks.h"
#include "agent/features/history/ring_diff.h"
#include "agent/platform/format/timestamp.h"
#include "swim/base/integers.h"

namespace muster::history {

namespace {

void write_tags(format::Encoder& json, std::string_view key, const format::TextMap& tags) {
    const std::vector<format::TextPair> pairs(tags.begin(), tags.end());
    json.key(key);
    json.text_map(pairs);
}

void write_member(format::Encoder& json, const ChangeRecord& change) {
    json.text_field("member", change.subject);
    json.text_field("from", change.from);
    json.text_field("to", change.to);
    json.uint_field("incarnation", change.incarnation);
    json.text_field("addr", change.addr);
    json.uint_field("port", change.port);
    write_tags(json, "tags", change.tags);
    if (change.tags_before)
        write_tags(json, "tags_before", *change.tags_before);
    if (!change.payload.empty())
        json.text_field("new_leader", change.payload);
    if (const std::optional<bool> has_majority = voter_majority_in(change.number))
        json.boolean_field("voter_majority", *has_majority);
    json.key("cause");
    json.begin_map(0);
    json.text_field("kind", change.cause);
    if (!change.by.empty())
        json.text_field("by", change.by);
    json.text_list_field("others", change.others);
    json.end_map();
}

void write_ring_diff(format::Encoder& json, const RingDiff& diff) {
    json.text_list_field("removed", diff.removed);
    json.text_list_field("added", diff.added);
    json.text_list_field("updated", diff.updated);
    json.uint_field("omitted", diff.omitted);
}

void write_field(format::Encoder& json, const Field& field, const ChangeRecord& change) {
    const char* key = field.json_key;
    switch (field.source) {
        case Field::Source::Subject:
            return json.text_field(key, change.subject);
        case Field::Source::SubjectIfAny:
            if (!change.subject.empty())
                json.text_field(key, change.subject);
            return;
        case Field::Source::Number:
            return json.uint_field(key, change.number);
        case Field::Source::NumberBefore:
            return json.uint_field(key, change.number_before);
        case Field::Source::Fingerprint:
            return json.text_field(key, change.fingerprint);
        case Field::Source::FingerprintBefore:
            return json.text_field(key, change.fingerprint_before);
        case Field::Source::Payload:
            return json.payload_field(key, change.payload);
        case Field::Source::PayloadText:
            return json.text_field(key, change.payload);
        case Field::Source::Address:
            return json.text_field(key, claimant_address(change));
        case Field::Source::ServiceName:
            return json.text_field(key, service_name_in(change.payload));
        case Field::Source::InstanceId:
            return json.text_field(key, instance_id_in(change.payload));
        case Field::Source::Others:
            return json.text_list_field(key, change.others);
        case Field::Source::Drained:
            return json.boolean_field(key, was_drained(change.number, change.cause));
        case Field::Source::CauseIfAny:
            if (!change.cause.empty())
                json.text_field(key, change.cause);
            return;
    }
}

// Returns the row that describes the record. An event from a newer version borrows the row of a
// similar kind.
const KindInfo& row_for(const ChangeRecord& change) {
    if (const KindInfo* info = find_kind(change.event))
        return *info;
    if (change.event.starts_with("member-"))
        return info_of(Kind::MemberUpdate);
    return info_of(change.event.starts_with("quorum-") ? Kind::QuorumLost : Kind::Start);
}

}  // namespace

ChangeRecord record_of(const Change& change) {
    const auto tags_of = [](BytesView encoded) {
        return encoded.empty() ? cluster::Tags() : cluster::decode_tags(encoded);
    };
    ChangeRecord record;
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
    if (change.kind == Kind::Ring) {
        record.fingerprint = ring::fingerprint_text(change.number);
        record.fingerprint_before = ring::fingerprint_text(change.number_before);
    } else {
        record.number = change.number;
        record.number_before = change.number_before;
    }
    return record;
}

bool is_member_event(const ChangeRecord& change) {
    return row_for(change).category == Category::Member;
}

bool is_leader_event(const ChangeRecord& change) {
    return row_for(change).category == Category::Leader;
}

bool is_reachability_event(const ChangeRecord& change) {
    return row_for(change).category == Category::Reachability;
}

std::string claimant_address(const ChangeRecord& change) {
    const bool is_ipv4 = !change.addr.contains(':');
    return (is_ipv4 ? change.addr : "[" + change.addr + "]") + ":" + std::to_string(change.port);
}

void write_json(format::Encoder& json, const ChangeRecord& change) {
    json.begin_map(0);
    json.uint_field("seq", change.seq);
    json.text_field("time", format::to_rfc3339(change.wall_ns));
    json.text_field("event", change.event);
    const KindInfo& info = row_for(change);
    if (info.category == Category::Member)
        write_member(json, change);
    for (const Field& field : info.fields)
        write_field(json, field, change);
    if (info.kind == Kind::Ring && !change.others.empty())
        write_ring_diff(json, decode_ring_diff(change.others));
    json.uint_field("health", change.health);
    json.end_map();
}

std::string to_json(const ChangeRecord& change) {
    std::string text;
    format::JsonEncoder json(text, "_base64");
    write_json(json, change);
    return text;
}

namespace {

MemberState parse_member_state(BytesView name) {
    for (unsigned state = 0; state <= static_cast<unsigned>(last_member_state); ++state)
        if (name == to_string(static_cast<MemberState>(state)))
            return static_cast<MemberState>(state);
    return MemberState::None;
}

Endpoint endpoint_of(const ChangeRecord& record) {
    if (record.addr.empty() || record.port > std::numeric_limits<std::uint16_t>::max())
        return {};
    const Result<Endpoint> endpoint =
        Endpoint::parse(record.addr, static_cast<std::uint16_t>(record.port));
    return endpoint ? *endpoint : Endpoint();
}

// Encoding should not fail, because these tags were decoded from a valid encoding.
Bytes encoded_tags(const format::TextMap& tags) {
    const Result<Bytes> bytes = tags.empty() ? Bytes() : cluster::encode_tags(tags);
    return bytes ? *bytes : Bytes();
}

std::uint64_t parse_fingerprint(BytesView digits) {
    return leading_integer<std::uint64_t>(digits, 16).value_or(0);
}

}  // namespace

std::optional<Change> change_from(const ChangeRecord& record) {
    const KindInfo* info = find_kind(record.event);
    if (info == nullptr)
        return std::nullopt;
    Change change;
    change.seq = record.seq;
    change.wall_ns = record.wall_ns;
    change.kind = info->kind;
    change.subject = record.subject;
    change.from = parse_member_state(record.from);
    change.to = parse_member_state(record.to);
    change.incarnation = static_cast<std::uint32_t>(record.incarnation);
    change.endpoint = endpoint_of(record);
    change.tags = encoded_tags(record.tags);
    if (record.tags_before)
        change.tags_before = encoded_tags(*record.tags_before);
    change.cause = record.cause;
    change.by = record.by;
    change.others = record.others;
    change.health = static_cast<unsigned>(record.health);
    const bool is_ring = info->kind == Kind::Ring;
    change.number = is_ring ? parse_fingerprint(record.fingerprint) : record.number;
    change.number_before =
        is_ring ? parse_fingerprint(record.fingerprint_before) : record.number_before;
    change.payload = record.payload;
    return change;
}

}  // namespace muster::history
