// Decides what a starting node expects of its cluster, from what its previous run has left
// (docs/internals/start.md, "Origins"). Pure.
#pragma once

#include <functional>
#include <set>

#include "agent/core/node/snapshot.h"
#include "agent/core/node/start_phase.h"
#include "swim/base/bytes.h"

namespace muster {

// What the node remembers of its cluster, apart from the snapshot's members.
struct ClusterMemory {
    bool awaits_host_list = false;  // it was invited, and has yet to get the list
    bool has_host_list = false;
    bool lists_other_hosts = false;
    bool has_reaped_members = false;
};

struct Expectation {
    StartOrigin origin = StartOrigin::New;
    std::set<Bytes, std::less<>> may_be_running = {};  // of the snapshot's members
};

// Returns what the node `self` must expect at its start. `snapshot` may be empty.
Expectation expectation_at_start(const Snapshot& snapshot, BytesView self,
                                 const ClusterMemory& memory);

// Returns the value of Snapshot::awaited_members, by which a run tells the next one how its wait
// stood. `keeps_leave` is true if the run has not left, but keeps an earlier leave in force.
Bytes save_wait(bool awaits_members, bool keeps_leave);
// Returns that value for a run whose leave is only a stop, which has_only_stopped() recognises.
Bytes save_stop();
bool has_only_stopped(const Snapshot& snapshot);

}  // namespace muster
