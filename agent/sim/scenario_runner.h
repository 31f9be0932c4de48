// ScenarioRunner sets up a simulated cluster, offers scenarios the operations to inject faults,
// collects statistics and builds the report.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "agent/sim/invariants.h"
#include "agent/sim/leadership.h"
#include "agent/sim/options.h"
#include "agent/sim/report.h"
#include "agent/sim/run_stats.h"
#include "agent/sim/world.h"

namespace muster::sim {

class Stage {
public:
    Stage(const Rehearsal& wanted, const Progress& progress);

    World& world() { return world_; }
    Tally& tally() { return tally_; }
    std::size_t size() const { return world_.size(); }
    const NodeConfig& config() const { return wanted_.node; }
    // Returns the longest suspicion timeout plus ten probe intervals.
    Duration patience() const;
    static std::string text(Duration duration);

    // ---- before and after the scenario ----

    // Starts all members and waits for them to join and agree.
    void assemble();
    // Runs until all members agree or the convergence bound expires.
    void wait_for_agreement();
    Report report(std::string_view scenario) const;

    // ---- operations for scenarios ----

    // Returns up to `count` distinct running hosts, chosen at random. Seeds can be among them.
    Hosts draw(std::size_t count);
    // Adds a fault to the report. The first call starts the measurement.
    void fault(const std::string& what);
    // Records the end of all faults, which lasted for `outage`. Convergence is timed from here.
    void fault_ends(Duration outage);
    void kill(const Hosts& hosts);
    // Pauses and resumes a host repeatedly for `length`, then leaves it running.
    void stutter(HostId host, Duration stops, Duration goes, Duration length);

private:
    void say(const std::string& what) { progress_(world_.elapsed(), what); }
    bool agree_within(Duration bound);
    void turn(HostId host, Duration stops, Duration goes, TimePoint end);

    const Rehearsal wanted_;
    const Progress progress_;
    World world_;
    Invariants invariants_;
    Tally tally_;
    Leadership leadership_;
    Random random_;
    Report report_;
    TimePoint measured_from_;
    bool measuring_ = false;
    TimePoint ended_;
};

}  // namespace muster::sim
