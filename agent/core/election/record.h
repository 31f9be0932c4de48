// Record is everything that a cluster's voters agree on. There is no log of commands. Only the
// leader replaces the record, always as a whole, and it changes one voter at a time.
//
// A change that is in flight is stored in the record itself (`added`, `removed`). Until it is
// complete, a majority is more than half of the new voters AND more than half of the previous ones.
// This one rule applies to votes, commits and leases. A node evaluates it with the newest record
// that it has, committed or not. Schedules F3 and F5 in docs/internals/election.md break simpler
// rules.
//
// A record is encoded as msgpack in at most max_record_size bytes, so that a message that carries
// one fits in a single datagram. Every new leader rewrites the record with a greater key, which may
// need more bytes, so a change must leave room for the longest key.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "agent/core/election/annex.h"
#include "agent/core/election/ids.h"
#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::swim {
class MsgpackReader;
}

namespace muster::election {

inline constexpr std::size_t max_voters = 9;
inline constexpr std::size_t max_name = 64;
inline constexpr std::size_t max_once = 16;
inline constexpr std::size_t max_record_size = 1100;
// Locks, jobs and the --once keys next to them stop here, so that a voter can still be replaced.
inline constexpr std::size_t max_extended_size = 900;

struct Voter {
    Bytes name;
    VoterId id = no_voter;
    std::uint8_t priority = 100;  // 0 is a witness, which votes but never leads
    bool operator==(const Voter&) const = default;
};

// A `--once` key that has been used. It is removed when the wall clocks of a majority have passed
// `expiry`.
struct OnceKey {
    std::uint64_t hash = 0;    // XXH3 of the key; two keys that collide count as one
    std::uint64_t expiry = 0;  // Unix seconds
    bool operator==(const OnceKey&) const = default;
};

struct Record {
    Key key;
    ClusterId cluster = no_cluster;
    std::uint8_t target = 0;  // desired number of voters
    std::uint32_t lease_ms = 0;
    std::uint32_t drift_ppm = 0;
    std::vector<Voter> voters;
    std::optional<Voter> added;      // in `voters`, but not in the previous set
    std::optional<Voter> removed;    // in the previous set, but not in `voters`
    std::uint32_t lease_before = 0;  // the previous lease while a change of it is in flight, else 0
    std::vector<OnceKey> once;
    // The extension: the encoded entries that the election does not interpret, and their number.
    // They belong to agent/features/locks or to a newer version, and are passed on unchanged.
    Bytes extension;
    std::uint8_t extension_entries = 0;
    // Set if the cluster replaces an earlier one, whose voters were reset or lost.
    std::optional<bool> after_reset;
    std::optional<AnnexRef> annex;

    bool operator==(const Record&) const = default;

    // Returns true if the record names an annex that this node does not have.
    bool lacks_annex() const { return annex && !annex->content; }
    bool in_flight() const { return added || removed || lease_before != 0; }
    // While the lease is being changed, the leader counts on the shorter one and requests promises
    // for the longer one.
    std::uint32_t counted_lease_ms() const;
    std::uint32_t requested_lease_ms() const;
    std::uint32_t requested_promise_ms() const;

    // Returns the previous voter set: voters - added + removed.
    std::vector<Voter> previous_voters() const;
    const Voter* voter(VoterId id) const;
    const Voter* voter_named(BytesView name) const;
    // Returns true if `id` is in the current or the previous voter set.
    bool in_electorate(VoterId id) const;
    // Returns the union of the current and the previous voter set.
    std::vector<Voter> electorate() const;
};

// Returns true if more than half of `set` satisfy `has(id)`.
template <class Has>
bool more_than_half(const std::vector<Voter>& set, Has has) {
    const auto agreed = std::ranges::count_if(set, [&](const Voter& each) { return has(each.id); });
    return 2 * static_cast<std::size_t>(agreed) > set.size();
}

// Returns true if the voters that satisfy `has(id)` are a majority of the current set and, while a
// change is in flight, of the previous set too.
template <class Has>
bool majority(const Record& record, Has has) {
    return more_than_half(record.voters, has) &&
           (!record.in_flight() || more_than_half(record.previous_voters(), has));
}

Result<void> validate(const Record& record);

void encode(const Record& record, Bytes& out);
// Returns the size that the encoded record has with the longest key.
std::size_t greatest_size(const Record& record);
// Returns true if the record has at most max_record_size bytes with any key. A change must fit.
bool fits(const Record& record);
// Returns true if the record has at most max_record_size bytes with the shortest key. Older
// versions fill a record that far, and a new leader must be able to rewrite it.
bool can_inherit(const Record& record);
// Decodes all of `bytes`. Never returns a record that fails validate() or can_inherit().
Result<Record> decode_record(BytesView bytes);

// These let the types be used as fields (field_codec.h).
void encode_value(const Key& value, Bytes& out);
bool decode_value(swim::MsgpackReader& reader, Key& value);
void encode_value(const Voter& value, Bytes& out);
bool decode_value(swim::MsgpackReader& reader, Voter& value);
void encode_value(const OnceKey& value, Bytes& out);
bool decode_value(swim::MsgpackReader& reader, OnceKey& value);

}  // namespace muster::election
