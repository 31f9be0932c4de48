// RecoveryChecker checks liveness after a storm, once all faults have ended:
//
//     agreement        all running members converge within the bound (agent/sim/bounds.h)
//                      and stay converged
//     quiet            there are no suspicions or queued broadcasts, and all members are healthy
//     loss             no healthy member fails under 10% packet loss
//     false suspicion  the suspect refutes, and no member declares it dead
//     tag change       changed tags reach all members
//     death            all report a killed member failed within the lower and upper bounds,
//                      and report no other member
//     return           the member rejoins after a restart
//     leave            all see a member that leaves as left
//
// Each check runs on a healthy network, so the bounds of docs/internals/detection.md apply.
// Violations are returned as text, because the storm runner has no test framework.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/sim/world.h"
#include "swim/base/random.h"

namespace muster::sim {

//     (2n - 1) T' + T' + suspicion max + dissemination    (docs/internals/detection.md,
//     "Invariants")
Duration completeness_bound(std::size_t n, const swim::Config& config);

class RecoveryChecker {
public:
    // REQUIRES: the world outlives this; create it before the first boot.
    explicit RecoveryChecker(World& world);
    RecoveryChecker(const RecoveryChecker&) = delete;
    RecoveryChecker& operator=(const RecoveryChecker&) = delete;

    // Runs the agreement check.
    void check_agreement();
    // Runs the other checks in order, and stops at the first violation.
    void check_liveness();

    // One message for each violation.
    const std::vector<std::string>& broken() const { return broken_; }
    // How long agreement took.
    Duration agreement() const { return agreement_; }

private:
    // What all members reported during a step.
    struct Reports {
        std::size_t suspicions = 0;
        std::size_t expected = 0;            // departures of the expected member
        std::vector<std::string> surprises;  // other departures: "n1 about n3: failed"
    };

    void quiet();
    void loss();
    void false_suspicion();
    void tag_change();
    void death_and_return();
    void leave();

    bool settle(const char* after, Duration bound);
    Hosts running() const;
    HostId pick();
    void observe(HostId observer, const Effects& effects);
    void expect_no_departures(const char* during);
    void expect(bool holds, const std::string& sentence);

    World& world_;
    Random random_;
    Reports reports_;
    std::optional<HostId> expected_;  // the member that is expected to depart
    Duration agreement_{};
    std::vector<std::string> broken_;
};

}  // namespace muster::sim
