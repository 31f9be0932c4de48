// The messages of the lock protocol and their encoding (docs/internals/locks.md, "Wire format").
//
// Each is a memberlist user message: the type byte 0x4F, a version, a kind, and a msgpack map.
// Decoding is strict, and never returns a request that fails validate().
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "agent/locks/grace_periods.h"
#include "agent/locks/request.h"
#include "swim/base/endpoint.h"
#include "swim/base/result.h"

namespace muster::locks {

inline constexpr char message_type = '\x4F';
inline constexpr std::uint8_t message_version = 1;
inline constexpr std::size_t max_message_size = 1380;
inline constexpr std::uint32_t max_table_pages = 1024;

// A position in a listing. The default is before the first entry.
struct Cursor {
    Bytes name;
    bool waiting = false;
    std::uint64_t number = 0;  // a holder's slot or a waiter's place
    // NOLINTNEXTLINE(modernize-use-nullptr): the defaulted operator compares with a literal 0
    auto operator<=>(const Cursor&) const = default;
};
Cursor cursor_of(const Entry& entry);

// Requests the entries that follow `after`.
struct ListPage {
    Bytes name;
    Cursor after;
};

// The leader's response to a request.
struct Response {
    State state = State::Unavailable;
    Reason reason = Reason::None;
    Place place = 0;
    Token token = 0;
    std::uint32_t slot = 0;
    election::ClusterId cluster = election::no_cluster;
    std::uint32_t ttl_ms = 0;
    std::uint32_t grace_ms = 0;
    std::uint64_t wall = 0;  // with Reason::Clock: the median of the voters' clocks
    std::vector<Entry> entries = {};
    bool more = false;  // another page follows
};

// The response of any other member.
struct NotLeader {};

// Tells a relay to repeat a request now, because the answer has changed. It names the request by
// its ID or by the message's sequence number.
struct Turn {
    Id id = 0;
    election::Term term = 0;
};

// A holder or waiter in the table of a former leader.
struct TableEntry {
    Bytes name;
    Bytes member;
    Id id = 0;
    std::uint32_t limit = 1;
    std::uint32_t ttl_ms = 0;
    Place place = 0;
    Token token = 0;  // 0 for a waiter
    std::uint32_t slot = 0;
    std::uint32_t left_ms = 0;  // until the entry would have expired
    bool operator==(const TableEntry&) const = default;
};

// One part of the table that the leader of `term` had when it stopped serving.
struct TablePage {
    election::ClusterId cluster = election::no_cluster;
    election::Term term = 0;
    std::uint32_t index = 0;
    std::uint32_t total = 0;
    GraceLeft grace;
    std::vector<TableEntry> entries;
};

// Requests the pages of that table, beginning with `index`.
struct TableRequest {
    election::ClusterId cluster = election::no_cluster;
    election::Term term = 0;
    std::uint32_t index = 0;
};

// The kind on the wire is the position in this list, counted from 1. The first six are requests.
using Body = std::variant<Hold, Release, Keep, Unkeep, ListPage, ClaimJob, Response, NotLeader,
                          Turn, TablePage, TableRequest>;

struct Message {
    std::uint64_t seq = 0;  // chosen by the relay, and copied into responses
    Bytes from;             // the sender's name
    Body body;
};

// The sender or recipient of a message.
struct Peer {
    Bytes member;
    std::optional<Endpoint> address = {};  // nullopt means that it is looked up by name
};

struct Outgoing {
    Peer to;
    std::uint64_t seq = 0;
    Body body;
};

Bytes encode(const Message& message);
// Decodes a complete user message, including the type byte.
Result<Message> decode_message(BytesView bytes);

// Counts the entries of one page, so that its message fits in a datagram.
class PageBudget {
public:
    // Returns false, and counts nothing, if the page has no room for an entry with these names.
    bool take(BytesView name, BytesView member);

private:
    std::size_t entries_ = 0;
    std::size_t bytes_ = 0;
};

}  // namespace muster::locks
