#include "agent/history/change_record.h"

#include <charconv>
#include <limits>
#include "agent/cluster/tags.h"
#include "agent/format/encoder.h"
#include "agent/format/timestamp.h"

namespace muster::api {

namespace {

void write_tags(JsonEncoder& json, std::string_view key, const TextMap& tags) {
    const std::vector<Pair> pairs(tags.begin(), tags.end());
    json.key(key);
    json.text_map(pairs);
}

void write_member(JsonEncoder& json, const ReadChange& change) {
    json.text_field("member", change.subject);
    json.text_field("from", change.from);
    json.text_field("to", change.to);
    json.natural_field("incarnation", change.incarnation);
    json.text_field("addr", change.addr);
    json.natural_field("port", change.port);
    write_tags(json, "tags", change.tags);
    if (change.tags_before)
        write_tags(json, "tags_before", *change.tags_before);
    json.key("cause");
    json.begin_map(0);
    json.text_field("kind", change.cause);
    if (!change.by.empty())
        json.text_field("by", change.by);
    json.texts_field("others", change.others);
    json.end_map();
}

}  // namespace

bool is_of_member(const ReadChange& change) {
    return change.event.starts_with("member-");
}

bool is_of_leader(const ReadChange& change) {
    return change.event == "leader-acquired" || change.event == "leader-lost" ||
           change.event == "new-leader" || change.event.starts_with("quorum-");
}

bool is_of_turnout(const ReadChange& change) {
    return change.event == "members-missing" || change.event == "members-back";
}

std::string claimant(const ReadChange& change) {
    const bool is_ipv4 = change.addr.find(':') == Bytes::npos;
    return (is_ipv4 ? change.addr : "[" + change.addr + "]") + ":" + std::to_string(change.port);
}

void write(JsonEncoder& json, const ReadChange& change) {
    json.begin_map(0);
    json.natural_field("seq", change.seq);
    json.text_field("time", to_rfc3339(change.wall_ns));
    json.text_field("event", change.event);
    if (is_of_member(change)) {
        write_member(json, change);
    } else if (is_of_leader(change)) {
        json.text_field("leader", change.subject);
        json.natural_field("term", change.number);
    } else if (change.event == "ring-changed") {
        json.text_field("ring", change.subject);
        json.text_field("before", change.fingerprint_before);
        json.text_field("after", change.fingerprint);
    } else if (change.event == "user") {
        json.text_field("name", change.subject);
        json.payload_field("payload", change.payload);
        json.natural_field("ltime", change.number);
    } else if (is_of_turnout(change)) {
        json.natural_field("alive", change.number);
        json.natural_field("known", change.number_before);
    } else if (change.event == "gap") {
        if (!change.subject.empty())  // only this hook lost them; the history has them
            json.text_field("hook", change.subject);
        json.natural_field("lost", change.number);
    } else {
        json.text_field("member", change.subject);
        const bool is_conflict = change.event == "conflict";
        json.text_field(is_conflict ? "other" : "version",
                        is_conflict ? claimant(change) : change.payload);
    }
    json.natural_field("health", change.health);
    json.end_map();
}

std::string to_json(const ReadChange& change) {
    std::string text;
    JsonEncoder json(text, "_base64");
    write(json, change);
    return text;
}

namespace {

using history::Kind;
using history::Standing;

std::optional<Kind> kind_of(BytesView word) {
    for (unsigned kind = static_cast<unsigned>(Kind::Start);
         kind <= static_cast<unsigned>(history::last_kind); ++kind) {
        if (word == history::to_string(static_cast<Kind>(kind)))
            return static_cast<Kind>(kind);
    }
    return std::nullopt;
}

Standing standing_of(BytesView word) {
    for (unsigned standing = 0; standing <= static_cast<unsigned>(history::last_standing);
         ++standing) {
        if (word == history::to_string(static_cast<Standing>(standing)))
            return static_cast<Standing>(standing);
    }
    return Standing::None;
}

Endpoint endpoint_of(const ReadChange& words) {
    if (words.addr.empty() || words.port > std::numeric_limits<std::uint16_t>::max())
        return {};
    const Result<Endpoint> endpoint =
        Endpoint::parse(words.addr, static_cast<std::uint16_t>(words.port));
    return endpoint ? *endpoint : Endpoint();
}

// Encoding should not fail, because these tags were decoded from a valid encoding.
Bytes encoded(const TextMap& tags) {
    const Result<Bytes> bytes = tags.empty() ? Bytes() : cluster::encode_tags(tags);
    return bytes ? *bytes : Bytes();
}

std::uint64_t fingerprint_of(BytesView digits) {
    std::uint64_t fingerprint = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), fingerprint, 16);
    return fingerprint;
}

}  // namespace

std::optional<history::Change> change_from(const ReadChange& words) {
    const std::optional<Kind> kind = kind_of(words.event);
    if (!kind)
        return std::nullopt;
    history::Change change;
    change.seq = words.seq;
    change.wall_ns = words.wall_ns;
    change.kind = *kind;
    change.subject = words.subject;
    change.from = standing_of(words.from);
    change.to = standing_of(words.to);
    change.incarnation = static_cast<std::uint32_t>(words.incarnation);
    change.endpoint = endpoint_of(words);
    change.tags = encoded(words.tags);
    if (words.tags_before)
        change.tags_before = encoded(*words.tags_before);
    change.cause = words.cause;
    change.by = words.by;
    change.others = words.others;
    change.health = static_cast<unsigned>(words.health);
    const bool is_ring = *kind == Kind::Ring;
    change.number = is_ring ? fingerprint_of(words.fingerprint) : words.number;
    change.number_before = is_ring ? fingerprint_of(words.fingerprint_before) : words.number_before;
    change.payload = words.payload;
    return change;
}

}  // namespace muster::api
