// Reports keeps each listed host's last authenticated answer, from which `muster hosts` tells who
// has the current list. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "agent/features/hosts/host_list.h"
#include "agent/features/hosts/messages.h"

namespace muster::hosts {

enum class HostState : std::uint8_t {
    Current,   // it has this agent's list on disk, and uses only that list's key
    Changing,  // it has the list, and its countdown is running
    Saving,    // it has the list, but not on disk yet
    Behind,    // it has an older list
    Conflict,  // its list has an eviction that this agent's lacks, and lacks one of this agent's
    Unknown,   // it has not answered since this agent got its list
    Unlisted,  // a member that was never invited
    Evicted,
};
const char* to_string(HostState state);

// Returns the state of a host that has the current list.
HostState state_of_holder(Duration countdown, bool is_saving);

class Reports {
public:
    struct Entry {
        TimePoint at;
        PeerStatus status;
        Bytes digest;
        std::string key;  // the fingerprint
        // The host's list, if it has an invitation or eviction that this agent's lacks.
        std::optional<List> diverging;
    };

    void record(TimePoint now, const PeerStatus& status, const List& theirs, const List& ours);
    // Call after adopting a list. It discards the answers that say nothing about it.
    void on_adopted(const List& ours);

    const Entry* find(BytesView name) const;
    HostState state(TimePoint now, BytesView name, const List& ours) const;
    // Returns the sealed lists that a key change must merge with this agent's.
    std::vector<Bytes> diverging_lists() const;

private:
    std::map<Bytes, Entry, std::less<>> entries_;
};

}  // namespace muster::hosts
