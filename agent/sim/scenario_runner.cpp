#include "agent/sim/scenario_runner.h"

#include <algorithm>

#include "agent/sim/bounds.h"
#include "swim/base/assert.h"

namespace muster::sim {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::size_t seeds_max = 3;
constexpr Duration between_starts = milliseconds(20);
constexpr Duration agreement_poll_interval = milliseconds(100);
constexpr Duration leader_wait_timeout = seconds(60);

Options options_of(const Rehearsal& rehearsal) {
    Options options;
    options.seed = rehearsal.seed;
    options.node = rehearsal.node;
    options.label = rehearsal.label;
    options.keyring = rehearsal.keyring;
    options.verify = rehearsal.verify;
    options.link = rehearsal.link;
    options.keep_events = false;
    options.disks = rehearsal.node.saves_snapshots;
    return options;
}

// Adds all hosts, which RunStats requires before it is constructed. The voters bootstrap from their
// expected number, and all have the default priority. Settings that describe a particular host or
// an existing cluster are cleared.
World& with_hosts(World& world, const Rehearsal& rehearsal) {
    while (world.size() < rehearsal.nodes) {
        std::optional<election::Setup>& election = world.config(world.add()).election;
        if (rehearsal.voters == 0) {
            election.reset();
            continue;
        }
        if (!election)
            election.emplace();
        election->config.candidate = world.size() <= rehearsal.voters;
        election->config.expect = static_cast<std::uint8_t>(rehearsal.voters);
        election->config.list.clear();
        election->config.cluster.reset();
        election->config.priority = election::Config().priority;
    }
    return world;
}

}  // namespace

ScenarioRunner::ScenarioRunner(const Rehearsal& rehearsal, const Progress& progress)
    : rehearsal_(rehearsal),
      progress_(progress),
      world_(options_of(rehearsal)),
      invariants_(world_),
      stats_(with_hosts(world_, rehearsal), suspicion_max(rehearsal.node.swim, rehearsal.nodes)),
      leader_monitor_(world_, rehearsal.voters),
      random_(rehearsal.seed ^ 0x5CE7A710U) {
    MUSTER_ASSERT(rehearsal.nodes >= min_nodes && rehearsal.nodes <= max_nodes);
    report_.nodes = rehearsal.nodes;
    report_.seed = rehearsal.seed;
}

Duration ScenarioRunner::detection_timeout() const {
    return suspicion_max(rehearsal_.node.swim, size()) + 10 * rehearsal_.node.swim.probe_interval;
}

std::string ScenarioRunner::seconds_text(Duration duration) {
    return std::to_string(std::chrono::duration_cast<seconds>(duration).count()) + " s";
}

void ScenarioRunner::assemble() {
    report_progress("starting " + std::to_string(size()) + " members");
    Hosts seeds;
    for (HostId host = 0; host < std::min(seeds_max, size()); ++host)
        seeds.push_back(host);
    for (HostId host = 0; host < size(); ++host) {
        world_.set_seeds(host, seeds);
        world_.boot(host);
        world_.run_for(between_starts);
    }
    const TimePoint all_started = world_.now();
    report_.agreed =
        agree_within(convergence_bound(rehearsal_.node.swim, rehearsal_.node.cluster, size(), {}));
    report_.assembled = world_.now() - all_started;
    report_progress(report_.agreed ? "converged" : "not converged: " + world_.divergence());
    if (rehearsal_.voters > 0) {
        const bool elected =
            world_.run_until([this] { return leader_monitor_.has_leader(); }, leader_wait_timeout);
        report_progress(elected ? "leader elected" : "no leader elected");
    }
    // Let the gossip about the joins finish.
    world_.run_for(seconds(15));
}

bool ScenarioRunner::agree_within(Duration bound) {
    const TimePoint end = world_.now() + bound;
    while (!world_.converged()) {
        if (world_.now() >= end)
            return false;
        world_.run_for(agreement_poll_interval);
    }
    return true;
}

void ScenarioRunner::wait_for_agreement() {
    report_progress("all faults have ended");
    report_.converged = agree_within(report_.bound);
    report_.convergence = world_.now() - ended_;
    report_.divergence = report_.converged ? "" : world_.divergence();
    report_progress(report_.converged ? "converged" : "not converged: " + report_.divergence);
}

Report ScenarioRunner::report(std::string_view scenario) const {
    Report report = report_;
    report.scenario = scenario;
    report.detection = stats_.detections();
    report.first_detection = stats_.first_detections();
    report.unreported = stats_.unreported();
    report.false_positives = stats_.false_positives();
    report.late = stats_.late();
    report.impaired_reports = stats_.impaired_reports();
    report.leader = leader_monitor_.times();
    report.traffic = stats_.traffic();
    report.measured = world_.now() - measured_from_;
    report.simulated = world_.elapsed();
    report.events = world_.steps();
    report.transcript = world_.transcript().hash();
    report.broken = invariants_.broken();
    return report;
}

Hosts ScenarioRunner::pick_random(std::size_t count) {
    Hosts all;
    for (HostId host = 0; host < size(); ++host)
        if (world_.running(host))
            all.push_back(host);
    random_.shuffle(all);
    all.resize(std::min(count, all.size()));
    return all;
}

void ScenarioRunner::record_fault(const std::string& message) {
    if (!measuring_) {
        measuring_ = true;
        measured_from_ = world_.now();
        stats_.begin();
        leader_monitor_.begin();
    }
    report_.faults.push_back(message);
    report_progress(message);
}

void ScenarioRunner::end_faults(Duration outage) {
    ended_ = world_.now();
    report_.bound =
        convergence_bound(rehearsal_.node.swim, rehearsal_.node.cluster, size(), outage);
}

void ScenarioRunner::kill(const Hosts& hosts) {
    record_fault(std::to_string(hosts.size()) +
                 (hosts.size() == 1 ? " member is killed" : " members are killed at once"));
    for (const HostId host : hosts) {
        stats_.record_absence(host);
        world_.kill(host);
    }
}

void ScenarioRunner::stutter(HostId host, Duration pause_time, Duration run_time, Duration length) {
    const TimePoint end = world_.now() + length;
    world_.after(random_.below(pause_time + run_time),
                 [=, this] { stutter_cycle(host, pause_time, run_time, end); });
}

void ScenarioRunner::stutter_cycle(HostId host, Duration pause_time, Duration run_time,
                                   TimePoint end) {
    if (!world_.running(host) || world_.now() >= end)
        return;
    world_.pause(host);
    world_.after(pause_time, [=, this] {
        world_.resume(host);
        world_.after(run_time, [=, this] { stutter_cycle(host, pause_time, run_time, end); });
    });
}

}  // namespace muster::sim
