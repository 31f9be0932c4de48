// Derives `service-tags` events from the descriptions that members publish. Pure.
//
// An instance that is seen for the first time has no event, and neither has a change while this
// agent was down.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "agent/features/history/change.h"
#include "agent/features/services/instance.h"
#include "agent/features/services/section.h"

namespace muster::history {

class InstanceTagTracker {
public:
    // Returns the changes since the member was last seen. REQUIRES: its descriptions are current.
    std::vector<Change> update(const services::Host& host);
    void forget(const Bytes& member) { seen_.erase(member); }

private:
    struct Seen {
        // Sorted hashes of the instance names. The names would take more memory than the section.
        std::vector<std::uint64_t> instances;
        services::Section section;
    };

    std::map<Bytes, Seen> seen_;  // only members with instances
};

}  // namespace muster::history
