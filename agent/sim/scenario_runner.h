// ScenarioRunner sets up a simulated cluster, offers scenarios the operations to inject faults,
// collects statistics and builds the report.
#pragma once

#include <string>
#include <string_view>

#include "agent/sim/invariants.h"
#include "agent/sim/leadership.h"
#include "agent/sim/options.h"
#include "agent/sim/report.h"
#include "agent/sim/run_stats.h"
#include "agent/sim/world.h"

namespace muster::sim {

class ScenarioRunner {
public:
    ScenarioRunner(const Rehearsal& rehearsal, const Progress& progress);

    World& world() { return world_; }
    RunStats& stats() { return stats_; }
    std::size_t size() const { return world_.size(); }
    const NodeConfig& config() const { return rehearsal_.node; }
    // Returns the longest suspicion timeout plus ten probe intervals.
    Duration detection_timeout() const;
    static std::string seconds_text(Duration duration);

    // ---- before and after the scenario ----

    // Starts all members and waits for them to join and agree.
    void assemble();
    // Runs until all members agree or the convergence bound expires.
    void wait_for_agreement();
    Report report(std::string_view scenario) const;

    // ---- operations for scenarios ----

    // Returns up to `count` distinct running hosts, chosen at random. Seeds can be among them.
    Hosts pick_random(std::size_t count);
    // Adds a fault to the report. The first call starts the measurement.
    void record_fault(const std::string& message);
    // Records the end of all faults, which lasted for `outage`. Convergence is timed from here.
    void end_faults(Duration outage);
    void kill(const Hosts& hosts);
    // Pauses and resumes a host repeatedly for `length`, then leaves it running.
    void stutter(HostId host, Duration pause_time, Duration run_time, Duration length);

private:
    void report_progress(const std::string& message) { progress_(world_.elapsed(), message); }
    bool agree_within(Duration bound);
    void stutter_cycle(HostId host, Duration pause_time, Duration run_time, TimePoint end);

    const Rehearsal rehearsal_;
    const Progress progress_;
    World world_;
    Invariants invariants_;
    RunStats stats_;
    LeaderMonitor leader_monitor_;
    Random random_;
    Report report_;
    TimePoint measured_from_;
    bool measuring_ = false;
    TimePoint ended_;
};

}  // namespace muster::sim
