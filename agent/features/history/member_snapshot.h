// MemberSnapshot is the member list as the history records it. This file applies changes to a
// snapshot, compares snapshots, and encodes them as checkpoints. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "agent/features/history/change.h"

namespace muster::history {

inline bool is_live(MemberState state) {
    return state == MemberState::Alive || state == MemberState::Suspect;
}

struct MemberEntry {
    MemberState state = MemberState::Alive;  // never None
    Endpoint endpoint;
    Bytes tags;  // encoded
    swim::Versions versions;
    std::uint32_t incarnation = 0;
    std::int64_t since_ns = 0;  // Unix time at which the member entered this state

    bool operator==(const MemberEntry&) const = default;
};

using MemberSnapshot = std::map<Bytes, MemberEntry, std::less<>>;

// Returns the member's entry after `change`, or nullopt if the change removes it. `before` may be
// null. REQUIRES: is_member_event(change.kind)
std::optional<MemberEntry> entry_after(const MemberEntry* before, const Change& change);

// Returns false if the change only repeats what the history has recorded. This happens when a
// restarted agent sees a member join with the same state, address and tags as before.
bool is_new(const MemberEntry* before, const Change& change);

// Sets `change.from` from the previous entry, and `change.tags_before` if the tags differ. A
// restarted agent sees every member join. If the history has that member as live, the join becomes
// an update, or a cleared suspicion if nothing else differs.
void fill_previous(const MemberEntry* before, Change& change);

// Applies `change` to `snapshot`. REQUIRES: fill_previous() has been called on `change`.
void apply(const Change& change, MemberSnapshot& snapshot);

// Returns the changes that turn `before` into `current`, without timestamps. Removals come first,
// and each group is sorted by name. A suspicion never takes the place of a join or an update.
std::vector<Change> diff(const MemberSnapshot& before, const MemberSnapshot& current,
                         std::string_view cause);

// Returns the list for a `start` or `resync` call: `view`, plus the members that are live only in
// `recorded`. A restarted agent has not reached those yet, and reaching them will cause no event.
MemberSnapshot with_recorded_members(MemberSnapshot view, const MemberSnapshot& recorded);

// Convert to and from a versioned binary format. Decoding returns nullopt for invalid input.
Bytes encode_snapshot(const MemberSnapshot& snapshot);
std::optional<MemberSnapshot> decode_snapshot(BytesView bytes);

// Convert a list of names to and from bytes. Decoding stops at the first invalid name.
Bytes encode_names(const std::vector<Bytes>& names);
std::vector<Bytes> decode_names(BytesView bytes);

}  // namespace muster::history
