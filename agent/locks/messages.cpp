#include "agent/locks/messages.h"

#include <algorithm>
#include <string>
#include <type_traits>
#include <utility>

#include "agent/election/timing.h"
#include "agent/locks/tuple_codec.h"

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
           validate(Hold{value.name, value.id, value.limit, value.ttl_ms}).empty() &&
           value.ttl_ms != 0 && value.slot < max_limit && value.left_ms <= max_left_ms;
}

static void encode_value(const GraceLeft& value, Bytes& out) {
    swim::write_array(bucket_count, out);
    for (const std::uint32_t ms : value.ms)
        swim::write_uint(ms, out);
}

static bool decode_value(swim::MsgpackReader& reader, GraceLeft& value) {
    std::size_t count = 0;
    return reader.read_array(count) && count == bucket_count &&
           std::all_of(value.ms.begin(), value.ms.end(), [&reader](std::uint32_t& ms) {
               return election::decode_value(reader, ms) && ms <= max_left_ms;
           });
}

namespace {

// The rest of max_message_size is for a page's other fields and the name of a voter.
constexpr std::size_t max_page_bytes = 1040;
// The most bytes that an entry takes besides its two names.
constexpr std::size_t entry_overhead = 48;

template <class M, class T>
constexpr bool is = std::is_same_v<std::remove_const_t<M>, T>;

// These describe the fields of each kind of message, for both encoding and decoding.
template <class Fields, class M>
void describe_request(Fields& field, M& body) {
    if constexpr (is<M, Keep>)
        describe_request(field, body.hold);
    if constexpr (requires { body.name; })
        field("name", body.name);
    if constexpr (is<M, Hold> || is<M, Release> || is<M, ClaimJob>)
        field("id", body.id);
    if constexpr (is<M, Hold>) {
        field("limit", body.limit);
        field("ttl", body.ttl_ms);
        field("place", body.place);
        field("token", body.token);
        field("slot", body.slot);
        field("cluster", body.cluster);
    }
    if constexpr (is<M, Unkeep>) {
        field("member", body.member);
        field("token", body.token);
    }
    if constexpr (is<M, ListPage>)
        field("after", body.after);
    if constexpr (is<M, ClaimJob>) {
        field("start", body.start);
        field("period", body.period);
    }
}

template <class Fields, class M>
void describe_response(Fields& field, M& body) {
    if constexpr (is<M, Response>) {
        field("state", body.state);
        field("reason", body.reason);
        field("place", body.place);
        field("token", body.token);
        field("slot", body.slot);
        field("cluster", body.cluster);
        field("ttl", body.ttl_ms);
        field("grace", body.grace_ms);
        field("wall", body.wall);
        field("entries", body.entries);
        field("more", body.more);
    }
    if constexpr (is<M, Turn>) {
        field("id", body.id);
        field("term", body.term);
    }
    if constexpr (is<M, TablePage> || is<M, TableRequest>) {
        field("cluster", body.cluster);
        field("term", body.term);
        field("index", body.index);
    }
    if constexpr (is<M, TablePage>) {
        field("total", body.total);
        field("grace", body.grace);
        field("entries", body.entries);
    }
}

template <class Fields, class M>
void describe(Fields& field, M& message) {
    field("q", message.seq);
    field("n", message.from);
    std::visit(
        [&field](auto& body) {
            describe_request(field, body);
            describe_response(field, body);
        },
        message.body);
}

// Constructs the alternative of `body` for `kind`. Returns false if the kind is unknown.
template <std::size_t... I>
bool make_body(std::size_t kind, Body& body, std::index_sequence<I...> /*all*/) {
    return ((I + 1 == kind && (body.emplace<I>(), true)) || ...);
}

template <class M>
std::string validate_body(const M& body) {
    if constexpr (is<M, ListPage>) {
        return validate(List{body.name});
    } else if constexpr (is<M, Response>) {
        const bool valid =
            body.state <= State::Taken && body.reason <= Reason::Clock && body.ttl_ms <= max_ttl_ms;
        return valid ? "" : "state, reason or TTL out of range";
    } else if constexpr (is<M, TablePage>) {
        return body.index < body.total && body.total <= max_table_pages ? "" : "page out of range";
    } else if constexpr (is<M, NotLeader> || is<M, Turn> || is<M, TableRequest>) {
        return "";
    } else {
        return validate(body);
    }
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
    std::string error = reader.error();
    if (error.empty())
        error = std::visit([](const auto& body) { return validate_body(body); }, message.body);
    if (!error.empty())
        return Error{"lock message: " + error};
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

}  // namespace muster::locks
