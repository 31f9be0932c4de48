// Guarantees checks the failure detector's guarantees while a simulation runs. Completeness is
// always checked. The other two are checked only while the scenario declares that they apply.
//
// - Completeness: after a member's process exits, no running member reports it as alive for longer
//   than completeness_bound() after the last update about it, under any network fault.
// - Accuracy: no member reports a running member as failed.
// - Convergence: all members agree within a given bound.
//
// Like Invariants, it only observes the world. Completeness and convergence are checked about once
// per simulated second, so their violations are reported up to that much later.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "agent/sim/world.h"

namespace muster::sim {

class Guarantees {
public:
    // The bounds are computed from `config`, which should be the configuration of all members.
    // REQUIRES: `world` does not run after this object is destroyed.
    Guarantees(World& world, swim::Config config);
    Guarantees(const Guarantees&) = delete;
    Guarantees& operator=(const Guarantees&) = delete;

    // Checks accuracy until stop_expecting_accuracy(). Members that were down, paused or cut off
    // must have recovered first, because a failure from an earlier suspicion also counts.
    void expect_accuracy() { accurate_ = true; }
    // Exempts `host` from the accuracy check.
    void exempt(HostId host) { exempt_.insert(host); }
    void stop_expecting_accuracy() { accurate_ = false; }

    // Expects all members to agree at least once within `bound` from now.
    void expect_agreement(Duration bound);
    // Returns how long agreement took after the last expect_agreement(), or nullopt if the members
    // have not agreed yet.
    std::optional<Duration> agreed_after() const { return agreed_after_; }

    // Returns descriptions of the first few violations. Empty if all guarantees held.
    const std::vector<std::string>& broken() const { return broken_; }

private:
    // Records that an observer still reports a dead member as alive.
    struct StaleEntry {
        RunId observer = 0, subject = 0;
        std::uint32_t incarnation = 0;
        TimePoint since;
        unsigned slowdown = 1;  // the observer's highest since then
        bool reported = false;
    };

    void on_effects(HostId host, const Effects& effects);
    void check();
    void check_completeness(HostId observer, HostId subject);
    void check_agreement();
    void add_violation(HostId host, const std::string& message);

    World& world_;
    const swim::Config config_;
    bool accurate_ = false;
    std::set<HostId> exempt_;
    std::map<std::pair<HostId, HostId>, StaleEntry> stale_entries_;
    std::optional<TimePoint> agreement_due_;
    TimePoint agreement_from_;
    std::optional<Duration> agreed_after_;
    TimePoint next_check_{};
    std::vector<std::string> broken_;
};

}  // namespace muster::sim
