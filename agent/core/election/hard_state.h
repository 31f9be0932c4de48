// HardState is what a voter must remember across restarts. This file defines it and its format on
// disk: one file with two slots of 4 KiB.
//
// A slot contains magic, version, counter, length, the state as msgpack, zero padding, and a
// checksum over all of that. A state counts as stored once it has been written to both slots, one
// after the other. At startup, the intact slot with the higher counter wins, and the slots are made
// equal before the state is used. One torn or corrupted slot therefore loses nothing that was
// acknowledged (docs/internals/election.md, F22). If both slots are damaged, or belong to another
// node name, the node becomes a new voter with a new id, which never made the lost promises (F1).
// The record's annex is in a second file, which has two slots too. A new annex is written before
// the state, over one slot, and after the state, over the other. The stored state therefore has its
// annex at every moment, and has it twice once the write is complete.
//
// These functions are pure. agent/storage/store performs the I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "agent/core/election/record.h"

namespace muster::election {

// Binds a candidate to one bootstrap or recovery until that is decided or cancelled.
struct PreparedBootstrap {
    ClusterId attempt = no_cluster;  // identifies the attempt; in a bootstrap, also the new cluster
    bool recover = false;
    // The coordinator of the attempt.
    VoterId founder = no_voter;
    Bytes founder_name;
    Record plan;  // the proposed record; the decision sets its key
    bool operator==(const PreparedBootstrap&) const = default;
};

struct HardState {
    Bytes name;  // the node that this state belongs to
    VoterId id = no_voter;
    Term term = 0;
    VoterId voted_for = no_voter;
    std::optional<Record> record;
    std::optional<PreparedBootstrap> prepared;
    std::uint32_t longest_promise_ms = 0;  // after a restart, the voter waits this long
    Term term_floor = 0;                   // a new cluster's first term must be higher than this
    ClusterId decided = no_cluster;        // the last attempt that this node saw decided
    std::optional<ClusterId> forsaken;     // the cluster that this node was last reset out of
    bool operator==(const HardState&) const = default;

    Key key() const { return record ? record->key : Key{}; }
    // Returns the record's annex, or null if it has none or this node's copy is damaged.
    AnnexPtr annex() const { return record && record->annex ? record->annex->content : nullptr; }
    bool lacks_annex() const { return record && record->lacks_annex(); }
    // Returns true if the record lists this node's name with an earlier id. The node has then lost
    // its disk or was restored from a backup, and does not vote until it replaces that voter.
    bool has_lost_id() const {
        return record && !record->in_electorate(id) && record->voter_named(name) != nullptr;
    }
    // Returns true if other nodes rely on this one, because it is in its record or is prepared.
    bool is_bound() const {
        return prepared || has_lost_id() || (record && record->in_electorate(id));
    }
};

inline constexpr std::size_t slot_size = 4096;

// Returns exactly slot_size bytes. REQUIRES: the record and the plan satisfy can_inherit().
Bytes encode_slot(const HardState& state, std::uint64_t counter);

struct Slot {
    HardState state;
    std::uint64_t counter = 0;
};
// Decodes one slot. The error says which part is damaged.
Result<Slot> decode_slot(BytesView bytes);

// The content of the election file at startup.
struct LoadedState {
    std::optional<Slot> slot;
    // Both slots are identical, also in the annex file. Otherwise the next torn write could destroy
    // the only copy, so the state is written again before any message that depends on it is sent.
    bool in_both_slots = false;
    std::size_t stale_slot = 0;  // the slot to write first
    std::string problem;         // describes any damage, for the log; empty if there is none
    // Set if an intact slot has a newer format version. `slot` is then empty, and only the musterd
    // that wrote the file may vote with it.
    std::optional<unsigned> newer_version;
    std::size_t annex_slot = 0;  // a slot of the annex file that has the record's annex
    bool annex_reserved = true;  // the annex file is allocated, so a full disk cannot fail a write
};
// Picks the state from the two slots as they were read. A slot is short or empty if the file is
// truncated or missing. A slot of zeros has never been written.
LoadedState choose_slot(BytesView first, BytesView second, BytesView node_name);
// Finds the annex that the loaded record names, if any, in the two slots of the annex file. Sets
// `problem` if neither has it.
void choose_annex(BytesView first, BytesView second, LoadedState& loaded);

// Returns the state with which a node continues from a backup that is `age_s` seconds old. It has
// the new id `id`, because the votes and promises since the backup are unknown (F28). Its term
// floor exceeds any term that the cluster can have reached since, also after an earlier restore.
HardState restored_state(HardState archived, VoterId id, std::uint64_t age_s);

}  // namespace muster::election
