#include "agent/features/locks/messages.h"

#include <algorithm>
#include <string>
#include <utility>

#include "agent/core/election/timing.h"
#include "agent/features/locks/tuple_codec.h"

namespace muster::locks {

// The longest time that an entry or a grace period can have left.
constexpr std::uint32_t max_left_ms = election::promise_ms(max_ttl_ms, election::max_drift_ppm);

static void encode_value(const Cursor& value, Bytes& out) {
    encode_tuple(out, value.name, value.waiting, value.number);
}

static bool decode_value(swim::MsgpackReader& reader, Cursor& value) {
    return decode_tuple(reader, value.name, value.waiting, value.number);
}

static void encode_value(const Entry& value, Bytes& out) {
    encode_tuple(out, value.name, value.member, value.state, value.limit, value.slot, value.token,
                 value.place, value.ttl_ms);
}

static bool decode_value(swim::MsgpackReader& reader, Entry& value) {
    return decode_tuple(reader, value.name, value.member, value.state, value.limit, value.slot,
                        value.token, value.place, value.ttl_ms) &&
           (value.state == State::Held || value.state == State::Kept ||
            value.state == State::Waiting);
}

static void encode_value(const TableEntry& value, Bytes& out) {
    encode_tuple(out, value.name, value.member, value.id, value.limit, value.ttl_ms, value.place,
                 value.token, value.slot, value.left_ms);
}

static bool decode_value(swim::MsgpackReader& reader, TableEntry& value) {
    return decode_tuple(reader, value.name, value.member, value.id, value.limit, value.ttl_ms,
                        value.place, value.token, value.slot, value.left_ms) &&
           validate(Hold{value.name, value.id, value.limit, value.ttl_ms}) && value.ttl_ms != 0 &&
           value.slot < max_limit && value.left_ms <= max_left_ms;
}

static void encode_value(const GraceLeft& value, Bytes& out) {
    swim::write_array(bucket_count, out);
    for (const std::uint32_t ms : value.ms)
        swim::write_uint(ms, out);
}

static bool decode_value(swim::MsgpackReader& reader, GraceLeft& value) {
    std::size_t count = 0;
    return reader.read_array(count) && count == bucket_count &&
           std::ranges::all_of(value.ms, [&reader](std::uint32_t& ms) {
               return election::decode_value(reader, ms) && ms <= max_left_ms;
           });
}

static void encode_value(const JobEntry& value, Bytes& out) {
    encode_tuple(out, value.hash, value.name, value.member, value.start, value.end);
}

static bool decode_value(swim::MsgpackReader& reader, JobEntry& value) {
    return decode_tuple(reader, value.hash, value.name, value.member, value.start, value.end) &&
           value.start <= UINT32_MAX && value.end <= UINT32_MAX;
}

static void encode_value(const Epoch& value, Bytes& out) {
    encode_tuple(out, value.cluster, value.term, value.index);
}

static bool decode_value(swim::MsgpackReader& reader, Epoch& value) {
    return decode_tuple(reader, value.cluster, value.term, value.index);
}

// The rest of an entry. Its tuple has a fixed length, so the details are sent in a list of their
// own.
struct EntryDetails {
    bool has_age = false;
    std::uint64_t age_ms = 0;
    bool revoked = false;
    bool operator==(const EntryDetails&) const = default;
};

// About 70 years, which can be subtracted from any time without an overflow.
constexpr std::uint64_t max_age_ms = std::uint64_t{1} << 41U;

static void encode_value(const EntryDetails& value, Bytes& out) {
    encode_tuple(out, value.has_age, std::min(value.age_ms, max_age_ms), value.revoked);
}

static bool decode_value(swim::MsgpackReader& reader, EntryDetails& value) {
    return decode_tuple(reader, value.has_age, value.age_ms, value.revoked) &&
           value.age_ms <= max_age_ms;
}

namespace {

// The rest of max_message_size is for a page's other fields and the name of a voter.
constexpr std::size_t max_page_bytes = 1000;
// The most bytes that an entry takes besides its two names.
constexpr std::size_t entry_overhead = 60;

using election::OneOf;

// These describe a key that is omitted if it has the default value.
template <class T>
void describe_optional(election::FieldWriter& field, const char* key, const T& value) {
    if (value != T{})
        field(key, value);
}

template <class T>
void describe_optional(election::FieldReader& field, const char* key, T& value) {
    if (field.has(key))
        field(key, value);
}

template <class T>
void describe_entries(election::FieldWriter& field, const std::vector<T>& entries) {
    std::vector<EntryDetails> details;
    details.reserve(entries.size());
    for (const T& entry : entries)
        details.push_back({entry.age_ms.has_value(), entry.age_ms.value_or(0), entry.revoked});
    field("entries", entries);
    describe_optional(field, "details", details);
}

template <class T>
void describe_entries(election::FieldReader& field, std::vector<T>& entries) {
    std::vector<EntryDetails> details;
    field("entries", entries);
    describe_optional(field, "details", details);
    if (!details.empty() && details.size() != entries.size())
        return field.fail("details", "not one for each entry");
    for (std::size_t i = 0; i < details.size(); ++i) {
        if (details[i].has_age)
            entries[i].age_ms = details[i].age_ms;
        entries[i].revoked = details[i].revoked;
    }
}

// A job's tuple has a fixed length too, so the exit codes are sent in a list of their own.
constexpr std::uint16_t no_exit_code = 256;

void describe_jobs(election::FieldWriter& field, const std::vector<JobEntry>& jobs) {
    std::vector<std::uint16_t> exits;
    exits.reserve(jobs.size());
    for (const JobEntry& job : jobs)
        exits.push_back(job.exit_code ? std::uint16_t{*job.exit_code} : no_exit_code);
    describe_optional(field, "jobs", jobs);
    describe_optional(field, "exits", exits);
}

void describe_jobs(election::FieldReader& field, std::vector<JobEntry>& jobs) {
    std::vector<std::uint16_t> exits;
    describe_optional(field, "jobs", jobs);
    describe_optional(field, "exits", exits);
    if (!exits.empty() && exits.size() != jobs.size())
        return field.fail("exits", "not one for each job");
    for (std::size_t i = 0; i < exits.size(); ++i)
        if (exits[i] < no_exit_code)
            jobs[i].exit_code = static_cast<std::uint8_t>(exits[i]);
}

// The key "reason" has the reasons up to Clock, and the key "cause" has the later ones.
void describe_reason(election::FieldWriter& field, Reason reason) {
    const bool is_cause = reason > Reason::Clock;
    field("reason", is_cause ? Reason::None : reason);
    if (is_cause)
        field("cause", reason);
}

void describe_reason(election::FieldReader& field, Reason& reason) {
    Reason cause = Reason::None;
    field("reason", reason);
    describe_optional(field, "cause", cause);
    if (cause != Reason::None && cause <= last_reason)
        reason = cause;
}

// Each of these describes the fields of a message, for both encoding and decoding.
void describe(auto& field, OneOf<Hold> auto& body) {
    field("name", body.name);
    field("id", body.id);
    field("limit", body.limit);
    field("ttl", body.ttl_ms);
    field("place", body.place);
    field("token", body.token);
    field("slot", body.slot);
    field("cluster", body.cluster);
}

void describe(auto& field, OneOf<Release> auto& body) {
    field("name", body.name);
    field("id", body.id);
}

void describe(auto& field, OneOf<Keep> auto& body) {
    describe(field, body.hold);
}

void describe(auto& field, OneOf<Unkeep> auto& body) {
    field("name", body.name);
    field("member", body.member);
    field("token", body.token);
}

void describe(auto& field, OneOf<ListPage> auto& body) {
    field("name", body.name);
    field("after", body.after);
}

void describe(auto& field, OneOf<ClaimJob> auto& body) {
    field("name", body.name);
    field("id", body.id);
    field("start", body.start);
    field("period", body.period);
    field("exit", body.exit_code);
}

void describe(auto& field, OneOf<Revoke> auto& body) {
    field("name", body.name);
    field("token", body.token);
}

void describe(auto& field, OneOf<RemoveJob> auto& body) {
    field("name", body.name);
    field("token", body.token);
    field("hash", body.hash);
}

void describe(auto& field, OneOf<JobsPage> auto& body) {
    field("first", body.first);
}

void describe(auto& field, OneOf<Response> auto& body) {
    field("state", body.state);
    describe_reason(field, body.reason);
    field("place", body.place);
    field("token", body.token);
    field("slot", body.slot);
    field("cluster", body.cluster);
    field("ttl", body.ttl_ms);
    field("grace", body.grace_ms);
    field("wall", body.wall);
    describe_entries(field, body.entries);
    field("more", body.more);
    describe_jobs(field, body.jobs);
    field("exit", body.exit_code);
    describe_optional(field, "advice", body.advice);
}

void describe(auto& /*field*/, OneOf<NotLeader> auto& /*body*/) {}

void describe(auto& field, OneOf<Turn> auto& body) {
    field("id", body.id);
    field("term", body.term);
}

void describe(auto& field, OneOf<TablePage> auto& body) {
    field("cluster", body.cluster);
    field("term", body.term);
    field("index", body.index);
    field("total", body.total);
    field("grace", body.grace);
    describe_entries(field, body.entries);
}

void describe(auto& field, OneOf<TableRequest> auto& body) {
    field("cluster", body.cluster);
    field("term", body.term);
    field("index", body.index);
}

void describe(auto& field, OneOf<MirrorPage> auto& body) {
    field("epoch", body.epoch);
    field("number", body.number);
    field("nonce", body.nonce);
    field("index", body.index);
    field("total", body.total);
    field("grace", body.grace);
    describe_entries(field, body.entries);
}

void describe(auto& field, OneOf<MirrorUpdate> auto& body) {
    field("epoch", body.epoch);
    field("number", body.number);
    describe_entries(field, body.entries);
}

void describe(auto& field, OneOf<MirrorAck> auto& body) {
    field("epoch", body.epoch);
    field("number", body.number);
    field("voter", body.voter);
    field("nonce", body.nonce);
    field("snapshot", body.snapshot);
    field("index", body.index);
}

void describe(auto& field, OneOf<MirrorRequest> auto& body) {
    field("epoch", body.epoch);
    field("index", body.index);
}

void describe(auto& field, OneOf<MirrorReport> auto& body) {
    describe(field, body.page);
    field("voter", body.voter);
}

void describe(auto& field, OneOf<Message> auto& message) {
    field("q", message.seq);
    field("n", message.from);
    std::visit([&field](auto& body) { describe(field, body); }, message.body);
}

// Constructs the alternative of `body` for `kind`. Returns false if the kind is unknown.
template <std::size_t... I>
bool make_body(std::size_t kind, Body& body, std::index_sequence<I...> /*all*/) {
    return ((I + 1 == kind && (body.emplace<I>(), true)) || ...);
}

Result<void> validate_body(
    const OneOf<Hold, Release, Keep, Unkeep, ClaimJob, Revoke, RemoveJob> auto& request) {
    return validate(request);
}

Result<void> validate_body(const ListPage& body) {
    return validate(List{body.name});
}

Result<void> validate_body(const Response& body) {
    if (body.state > State::Taken || body.reason > last_reason || body.ttl_ms > max_ttl_ms)
        return Error{"state, reason or TTL out of range"};
    return {};
}

Result<void> validate_body(const TablePage& body) {
    if (body.index >= body.total || body.total > max_table_pages)
        return Error{"page out of range"};
    return {};
}

Result<void> validate_body(const MirrorPage& body) {
    if (body.number == 0 || body.index >= body.total || body.total > max_mirror_pages)
        return Error{"page out of range"};
    return {};
}

Result<void> validate_body(const MirrorReport& body) {
    return validate_body(body.page);
}

Result<void> validate_body(const OneOf<NotLeader, Turn, TableRequest, JobsPage, MirrorUpdate,
                                       MirrorAck, MirrorRequest> auto& /*body*/) {
    return {};
}

}  // namespace

Cursor cursor_of(const Entry& entry) {
    const bool waiting = entry.state == State::Waiting;
    return {entry.name, waiting, waiting ? entry.place : entry.slot};
}

Bytes encode(const Message& message) {
    election::FieldWriter writer;
    describe(writer, message);
    Bytes out{message_type, static_cast<char>(message_version),
              static_cast<char>(message.body.index() + 1)};
    writer.finish(out);
    return out;
}

Result<Message> decode_message(BytesView bytes) {
    if (bytes.size() < 4 || bytes.size() > max_message_size || bytes.front() != message_type)
        return Error{"lock message: invalid header or size"};
    Message message;
    if (octet(bytes[1]) != message_version ||
        !make_body(octet(bytes[2]), message.body,
                   std::make_index_sequence<std::variant_size_v<Body>>{})) {
        return Error{"lock message: unknown version or kind"};
    }
    election::FieldReader reader(bytes.substr(3));
    describe(reader, message);
    const Result<void> valid =
        reader.error().empty()
            ? std::visit([](const auto& body) { return validate_body(body); }, message.body)
            : Error{reader.error()};
    if (!valid)
        return Error{"lock message: " + valid.error().text};
    return message;
}

bool PageBudget::take(BytesView name, BytesView member) {
    const std::size_t size = name.size() + member.size() + entry_overhead;
    if (entries_ == election::max_list_size || bytes_ + size > max_page_bytes)
        return false;
    ++entries_;
    bytes_ += size;
    return true;
}

std::vector<std::vector<TableEntry>> split_into_pages(const std::vector<TableEntry>& entries) {
    std::vector<std::vector<TableEntry>> pages(1);
    PageBudget budget;
    for (const TableEntry& entry : entries) {
        while (!budget.take(entry.name, entry.member)) {
            budget = {};
            pages.emplace_back();
        }
        pages.back().push_back(entry);
    }
    return pages;
}

}  // namespace muster::locks
