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

#include "agent/features/locks/grace_periods.h"
#include "agent/features/locks/request.h"
#include "swim/base/endpoint.h"
#include "swim/base/result.h"

namespace muster::locks {

inline constexpr char message_type = '\x4F';
inline constexpr std::uint8_t message_version = 1;
inline constexpr std::size_t max_message_size = 1380;
inline constexpr std::uint32_t max_table_pages = 1024;
inline constexpr std::uint32_t max_mirror_pages = 4096;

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

// Requests the jobs whose hash is at least `first`.
struct JobsPage {
    std::uint64_t first = 0;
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
    std::vector<JobEntry> jobs = {};
    Bytes advice = {};  // with Reason::RecordFull: why the annex cannot be used, and what to do
    std::optional<std::uint8_t> exit_code = {};  // with State::Taken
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
    std::optional<std::uint64_t> age_ms = {};
    bool revoked = false;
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

// A TableRequest for this term asks for a MirrorAck.
inline constexpr election::Term probe_term = 0;

// One period in which a leader mirrors its table.
struct Epoch {
    election::ClusterId cluster = election::no_cluster;
    election::Term term = 0;
    std::uint32_t index = 0;
    bool operator==(const Epoch&) const = default;
};

// Counts the changes of a leader's table from term * 2^32. 0 means that there is no table.
using ChangeNumber = std::uint64_t;

// One part of a table as it was after the change `number`.
struct MirrorPage {
    Epoch epoch;
    ChangeNumber number = 0;
    std::uint64_t nonce = 0;  // of the voter that the snapshot is for
    std::uint32_t index = 0;
    std::uint32_t total = 0;
    GraceLeft grace = {};
    std::vector<TableEntry> entries = {};
};

// The changes that follow the change `number`. An entry with no time left is a removal.
struct MirrorUpdate {
    Epoch epoch;
    ChangeNumber number = 0;
    std::vector<TableEntry> entries = {};
};

// Tells the leader which mirror a voter has.
struct MirrorAck {
    Epoch epoch;
    ChangeNumber number = 0;
    election::VoterId voter = election::no_voter;
    std::uint64_t nonce = 0;
    // The snapshot that it is receiving, and the first page that it lacks.
    ChangeNumber snapshot = 0;
    std::uint32_t index = 0;
};

// A new leader's request for the pages of a mirror, beginning with `index`. The sequence number of
// the request and its reports is that leader's term.
struct MirrorRequest {
    Epoch epoch;
    std::uint32_t index = 0;
};

struct MirrorReport {
    election::VoterId voter = election::no_voter;
    MirrorPage page;
};

// The kind on the wire is the position in this list, counted from 1.
using Body = std::variant<Hold, Release, Keep, Unkeep, ListPage, ClaimJob, Response, NotLeader,
                          Turn, TablePage, TableRequest, MirrorPage, MirrorUpdate, MirrorAck,
                          MirrorRequest, MirrorReport, Revoke, JobsPage, RemoveJob>;

// Returns the Hold in a Body that is a Hold or a Keep, or null.
template <class B>
auto* hold_in(B& body) {
    auto* keep = std::get_if<Keep>(&body);
    return keep != nullptr ? &keep->hold : std::get_if<Hold>(&body);
}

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

// Splits entries into pages. Returns one empty page if there are none.
std::vector<std::vector<TableEntry>> split_into_pages(const std::vector<TableEntry>& entries);

}  // namespace muster::locks
