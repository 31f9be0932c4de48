#include "agent/features/hosts/reports.h"

#include <algorithm>

#include "swim/base/lookup.h"
#include "swim/wire/digest.h"

namespace muster::hosts {

const char* to_string(HostState state) {
    return enum_name(state, {"current", "changing", "saving", "behind", "conflict", "unknown",
                             "unlisted", "evicted"});
}

HostState state_of_holder(Duration countdown, bool is_saving) {
    if (countdown > Duration::zero())
        return HostState::Changing;
    return is_saving ? HostState::Saving : HostState::Current;
}

void Reports::record(TimePoint now, const PeerStatus& status, const List& theirs,
                     const List& ours) {
    if (!ours.contents.is_listed(status.name))
        return;
    entries_.insert_or_assign(
        status.name,
        Entry{now, status, theirs.digest, swim::key_fingerprint(theirs.contents.key.bytes()),
              ours.contents.has_invitations_of(theirs.contents) ? std::nullopt
                                                                : std::optional(theirs)});
}

void Reports::on_adopted(const List& ours) {
    std::erase_if(entries_, [&](const auto& each) {
        const std::optional<List>& theirs = each.second.diverging;
        return !theirs || ours.contents.has_invitations_of(theirs->contents);
    });
}

const Reports::Entry* Reports::find(BytesView name) const {
    const auto found = entries_.find(name);
    return found == entries_.end() ? nullptr : &found->second;
}

HostState Reports::state(TimePoint now, BytesView name, const List& ours) const {
    const Entry* entry = find(name);
    if (!ours.contents.is_listed(name))
        return ours.contents.is_evicted(name) ? HostState::Evicted : HostState::Unlisted;
    if (entry == nullptr)
        return HostState::Unknown;
    if (entry->digest == ours.digest) {
        return state_of_holder(entry->status.countdown - (now - entry->at),
                               entry->status.is_saving);
    }
    return entry->diverging && !ours.contents.has_evictions_of(entry->diverging->contents)
               ? HostState::Conflict
               : HostState::Behind;
}

std::vector<Bytes> Reports::diverging_lists() const {
    std::vector<Bytes> lists;
    for (const auto& [name, entry] : entries_)
        if (entry.diverging && !std::ranges::contains(lists, entry.diverging->sealed))
            lists.push_back(entry.diverging->sealed);
    return lists;
}

}  // namespace muster::hosts
