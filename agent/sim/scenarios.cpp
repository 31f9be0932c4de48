#include "agent/sim/scenarios.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "agent/sim/scenario_runner.h"

namespace muster::sim {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// Restarts all members in batches, as in an upgrade. Each member leaves gracefully first.
void rolling_restart(ScenarioRunner& runner) {
    constexpr Duration downtime = seconds(2);
    constexpr std::size_t batches = 20;
    World& world = runner.world();
    Hosts all = runner.pick_random(runner.size());
    const std::size_t batch = std::max<std::size_t>(1, all.size() / batches);
    runner.record_fault("every member leaves and starts again 2 s later, " + std::to_string(batch) +
                        " at a time");
    const cluster::Config& config = runner.config().cluster;
    const Duration leave_timeout =
        2 * config.broadcast_timeout + config.leave_propagate_delay + seconds(1);
    while (!all.empty()) {
        const std::size_t size = std::min(batch, all.size());
        const Hosts current_batch(all.end() - static_cast<std::ptrdiff_t>(size), all.end());
        all.resize(all.size() - size);
        for (const HostId host : current_batch) {
            runner.stats().record_absence(host);
            world.leave(host);
        }
        world.run_until(
            [&] {
                return std::ranges::all_of(current_batch,
                                           [&](HostId host) { return !world.running(host); });
            },
            leave_timeout);
        world.run_for(downtime);
        for (const HostId host : current_batch) {
            runner.stats().record_return(host);
            world.restart(host);
        }
        world.run_for(downtime);
    }
    runner.end_faults(Duration::zero());
}

// Cuts off a third of the members, as a failed switch would.
void partition(ScenarioRunner& runner) {
    const Hosts all = runner.pick_random(runner.size());
    const auto third =
        all.begin() + static_cast<std::ptrdiff_t>(std::max<std::size_t>(1, all.size() / 3));
    const Hosts few(all.begin(), third);
    const Hosts many(third, all.end());
    const Duration length = std::max<Duration>(seconds(60), 2 * runner.detection_timeout());
    runner.record_fault(fmt::format("for {}, a partition of {} and {} members",
                                    ScenarioRunner::seconds_text(length), few.size(), many.size()));
    runner.stats().record_partition(few, many);
    runner.world().network().partition({few, many});
    runner.world().run_for(length);
    runner.stats().record_heal();
    runner.world().network().heal();
    runner.end_faults(length);
}

// Drops many datagrams, and kills some members in the meantime.
void lossy(ScenarioRunner& runner) {
    constexpr double loss = 0.2;
    const Duration length = std::max<Duration>(seconds(120), 2 * runner.detection_timeout());
    runner.record_fault("every fifth datagram is lost for " + ScenarioRunner::seconds_text(length));
    runner.world().network().link().loss = loss;
    runner.world().run_for(length / 4);
    runner.kill(runner.pick_random(std::max<std::size_t>(1, runner.size() / 100)));
    runner.world().run_for(length - length / 4);
    runner.world().network().link().loss = 0;
    runner.end_faults(length);
}

// Starves some members of CPU. They are paused most of the time and process datagrams slowly
// otherwise. This resembles the "Interval" experiment in section V of the Lifeguard paper. There
// the timers of a blocked member keep running. Here they stop too, as under a CPU quota.
void overload(ScenarioRunner& runner) {
    constexpr Duration work = milliseconds(20);
    constexpr Duration pause_time = seconds(2);
    constexpr Duration run_time = milliseconds(300);
    const Duration length = std::max<Duration>(seconds(120), 2 * runner.detection_timeout());
    const std::size_t tenth = std::max<std::size_t>(1, runner.size() / 10);
    const Hosts picked = runner.pick_random(tenth + std::max<std::size_t>(1, runner.size() / 100));
    const Hosts slow(picked.begin(), picked.begin() + static_cast<std::ptrdiff_t>(tenth));
    const Hosts dying(picked.begin() + static_cast<std::ptrdiff_t>(tenth), picked.end());
    runner.record_fault(fmt::format(
        "for {}, members that run for 0.3 s in every 2.3 s and take 20 ms for a datagram: {}",
        ScenarioRunner::seconds_text(length), slow.size()));
    for (const HostId host : slow) {
        runner.stats().set_impaired(host, true);
        runner.world().set_work(host, work);
        runner.stutter(host, pause_time, run_time, length);
    }
    runner.world().run_for(length / 4);
    runner.kill(dying);
    runner.world().run_for(length - length / 4);
    // Wait for the last pause to end.
    runner.world().run_for(pause_time);
    for (const HostId host : slow) {
        runner.world().set_work(host, Duration::zero());
        runner.stats().set_impaired(host, false);
    }
    runner.end_faults(length);
}

// Kills a fifth of the members at once, as when a rack loses power.
void mass_crash(ScenarioRunner& runner) {
    runner.kill(runner.pick_random(std::max<std::size_t>(1, runner.size() / 5)));
    runner.end_faults(Duration::zero());
}

constexpr std::array<Scenario, 5> all_scenarios{{
    {"rolling-restart", "all members leave and restart in batches", rolling_restart},
    {"partition", "a third of the members are cut off, then the partition heals", partition},
    {"lossy", "20% of datagrams are lost, and some members crash", lossy},
    {"overload", "a tenth of the members are starved of CPU, and some others crash", overload},
    {"mass-crash", "a fifth of the members crash at once", mass_crash},
}};

}  // namespace

std::span<const Scenario> scenarios() {
    return all_scenarios;
}

const Scenario* find_scenario(std::string_view name) {
    const auto found = std::ranges::find(all_scenarios, name, &Scenario::name);
    return found == all_scenarios.end() ? nullptr : &*found;
}

Report rehearse(const Scenario& scenario, const Rehearsal& rehearsal, const Progress& progress) {
    ScenarioRunner runner(rehearsal, progress);
    runner.assemble();
    scenario.run(runner);
    runner.wait_for_agreement();
    return runner.report(scenario.name);
}

}  // namespace muster::sim
