#include "agent/history/change_record.h"

#include <charconv>
#include <limits>
#include "agent/cluster/tags.h"
#include "agent/format/encoder.h"
#include "agent/format/timestamp.h"

namespace muster::history {

namespace {

void write_tags(format::JsonEncoder& json, std::string_view key, const format::TextMap& tags) {
    const std::vector<format::TextPair> pairs(tags.begin(), tags.end());
    json.key(key);
    json.text_map(pairs);
}

void write_member(format::JsonEncoder& json, const ChangeRecord& change) {
    json.text_field("member", change.subject);
    json.text_field("from", change.from);
    json.text_field("to", change.to);
    json.uint_field("incarnation", change.incarnation);
    json.text_field("addr", change.addr);
    json.uint_field("port", change.port);
    write_tags(json, "tags", change.tags);
    if (change.tags_before)
        write_tags(json, "tags_before", *change.tags_before);
    json.key("cause");
    json.begin_map(0);
    json.text_field("kind", change.cause);
    if (!change.by.empty())
        json.text_field("by", change.by);
    json.text_list_field("others", change.others);
    json.end_map();
}

}  // namespace

bool is_member_event(const ChangeRecord& change) {
    return change.event.starts_with("member-");
}

bool is_leader_event(const ChangeRecord& change) {
    return change.event == "leader-acquired" || change.event == "leader-lost" ||
           change.event == "new-leader" || change.event.starts_with("quorum-");
}

bool is_reachability_event(const ChangeRecord& change) {
    return change.event == "members-missing" || change.event == "members-back";
}

std::string claimant_address(const ChangeRecord& change) {
    const bool is_ipv4 = change.addr.find(':') == Bytes::npos;
    return (is_ipv4 ? change.addr : "[" + change.addr + "]") + ":" + std::to_string(change.port);
}

void write_json(format::JsonEncoder& json, const ChangeRecord& change) {
    json.begin_map(0);
    json.uint_field("seq", change.seq);
    json.text_field("time", format::to_rfc3339(change.wall_ns));
    json.text_field("event", change.event);
    if (is_member_event(change)) {
        write_member(json, change);
    } else if (is_leader_event(change)) {
        json.text_field("leader", change.subject);
        json.uint_field("term", change.number);
    } else if (change.event == "ring-changed") {
        json.text_field("ring", change.subject);
        json.text_field("before", change.fingerprint_before);
        json.text_field("after", change.fingerprint);
    } else if (change.event == "user") {
        json.text_field("name", change.subject);
        json.payload_field("payload", change.payload);
        json.uint_field("ltime", change.number);
    } else if (is_reachability_event(change)) {
        json.uint_field("alive", change.number);
        json.uint_field("known", change.number_before);
    } else if (change.event == "gap") {
        if (!change.subject.empty())  // only this hook lost them; the history has them
            json.text_field("hook", change.subject);
        json.uint_field("lost", change.number);
    } else {
        json.text_field("member", change.subject);
        const bool is_conflict = change.event == "conflict";
        json.text_field(is_conflict ? "other" : "version",
                        is_conflict ? claimant_address(change) : change.payload);
    }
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

std::optional<Kind> parse_kind(BytesView name) {
    for (auto kind = static_cast<unsigned>(Kind::Start); kind <= static_cast<unsigned>(last_kind);
         ++kind) {
        if (name == to_string(static_cast<Kind>(kind)))
            return static_cast<Kind>(kind);
    }
    return std::nullopt;
}

MemberState parse_member_state(BytesView name) {
    for (unsigned state = 0; state <= static_cast<unsigned>(last_member_state); ++state) {
        if (name == to_string(static_cast<MemberState>(state)))
            return static_cast<MemberState>(state);
    }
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
    std::uint64_t fingerprint = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), fingerprint, 16);
    return fingerprint;
}

}  // namespace

std::optional<Change> change_from(const ChangeRecord& record) {
    const std::optional<Kind> kind = parse_kind(record.event);
    if (!kind)
        return std::nullopt;
    Change change;
    change.seq = record.seq;
    change.wall_ns = record.wall_ns;
    change.kind = *kind;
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
    const bool is_ring = *kind == Kind::Ring;
    change.number = is_ring ? parse_fingerprint(record.fingerprint) : record.number;
    change.number_before =
        is_ring ? parse_fingerprint(record.fingerprint_before) : record.number_before;
    change.payload = record.payload;
    return change;
}

}  // namespace muster::history
