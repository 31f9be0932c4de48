// LockWorkload is the clients of a lock storm. Several workers on voters and non-voters acquire a
// few locks over and over, with different limits and TTLs. Some keep their holds, pause, crash or
// are revoked, and others claim the periods of a job.
#pragma once

#include <set>
#include <utility>
#include <vector>

#include "swim/base/random.h"
#include "tests/sim/locks/clients.h"

namespace muster::sim {

class LockWorkload {
public:
    struct Lock {
        Bytes name;
        std::uint32_t limit = 1;
    };

    // Starts the workers.
    LockWorkload(World& world, LockClients& clients, Random random);
    LockWorkload(const LockWorkload&) = delete;
    LockWorkload& operator=(const LockWorkload&) = delete;

    // Makes every worker release its lease and stop. Kept holds remain.
    void stop() { stopped_ = true; }
    const std::vector<Lock>& locks() const { return locks_; }
    // Returns each lock and member for which a kept hold was ever requested.
    const std::set<std::pair<Bytes, HostId>>& keepers() const { return keepers_; }

private:
    void work();
    void supervise(LockClient& client, Duration hold_time, TimePoint until);
    void finish(LockClient& client);
    void unkeep(const Bytes& name, HostId member);
    void claim();
    HostId any_host() { return static_cast<HostId>(random_.below(world_.size())); }

    World& world_;
    LockClients& clients_;
    Random random_;
    std::vector<Lock> locks_;
    bool mixed_limits_;
    double keep_chance_;
    std::set<std::pair<Bytes, HostId>> keepers_;
    std::set<std::pair<Bytes, HostId>> keeping_;  // one worker at a time keeps each
    bool stopped_ = false;
};

}  // namespace muster::sim
