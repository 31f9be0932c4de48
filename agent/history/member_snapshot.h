// MemberSnapshot is the member list as the history records it. This file applies changes to a
// snapshot, compares snapshots, and encodes them as checkpoints. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "agent/history/change.h"

namespace muster::history {

struct Entry {
    Standing standing = Standing::Alive;  // never None
    Endpoint endpoint;
    Bytes tags;  // encoded
    swim::Versions versions;
    std::uint32_t incarnation = 0;
    std::int64_t since_ns = 0;  // Unix time at which the member entered this state

    bool operator==(const Entry&) const = default;
};

using View = std::map<Bytes, Entry, std::less<>>;

// Returns the member's entry after `change`, or nullopt if the change removes it. `before` may be
// null. REQUIRES: is_member_event(change.kind)
std::optional<Entry> after(const Entry* before, const Change& change);

// Returns false if the change only repeats what the history has recorded. This happens when a
// restarted agent sees a member join with the same state, address and tags as before.
bool is_news(const Entry* before, const Change& change);

// Sets `change.from` from the previous entry, and `change.tags_before` if the tags differ.
void complete(const Entry* before, Change& change);

// Applies `change` to `snapshot`. REQUIRES: fill_previous() has been called on `change`.
void apply(const Change& change, View& view);

// Returns the changes that turn `before` into `current`, without timestamps. Removals come first,
// and each group is sorted by name.
std::vector<Change> differences(const View& before, const View& now, std::string_view cause);

// Convert to and from a versioned binary format. Decoding returns nullopt for invalid input.
Bytes encode(const View& view);
std::optional<View> decode(BytesView bytes);

// Convert a list of names to and from bytes. Decoding stops at the first invalid name.
Bytes encode_names(const std::vector<Bytes>& names);
std::vector<Bytes> decode_names(BytesView bytes);

}  // namespace muster::history
