#include "tests/sim/storm_run.h"

#include <algorithm>

#include "agent/sim/invariants.h"
#include "tests/sim/data_writer.h"
#include "tests/sim/guarantees.h"
#include "tests/sim/leaders.h"
#include "tests/sim/recovery_checker.h"
#include "tests/sim/settings.h"
#include "tests/sim/storm.h"

namespace muster::sim {

StormReport run_storm(std::uint64_t seed, std::string* text) {
    Random random(seed ^ 0x5EED57A7U);
    Options options;
    options.seed = seed;
    options.keep_text = text != nullptr;
    options.keep_events = false;
    // The seed decides whether agents have snapshots, probe as Serf does, and have wrong wall
    // clocks.
    options.disks = seed % 2 == 0;
    options.node.swim.probe_slots = seed % 3 != 0;
    options.wall_error = seed % 5 == 0 ? std::chrono::hours(1) : options.wall_error;
    const std::size_t hosts = 2 + static_cast<std::size_t>(random.below(11));
    const std::size_t voters = seed / 2 % 4 != 1 ? 0 : hosts >= 3 ? 3 : 1;
    const bool leaves = random.chance(0.5);
    if (voters > 0)
        options.node.election.emplace();
    World world(options);
    Invariants invariants(world);
    Guarantees promises(world, options.node.swim);
    RecoveryChecker recovery_checker(world);
    Leaders leaders(world, voters);
    Storm storm(world, {.hosts = hosts,
                        .length = std::chrono::minutes(1 + random.below(3)),
                        .leaves = leaves,
                        .talk = random.chance(0.5),
                        .seeds = !leaves && random.chance(0.5),
                        .voters = voters});
    StormReport report;
    report.seed = seed;
    DataWriter writer(world);
    Settings settings(world);
    settings.write_in_background();
    storm.run();
    writer.stop();
    settings.stop();
    report.broken = invariants.broken();
    if (report.broken.empty()) {
        storm.stop_faults();
        storm.reunite();
        recovery_checker.check_agreement();
        leaders.judge();
        recovery_checker.check_liveness();
        const bool has_settings =
            world.run_until([&] { return settings.agree(); }, std::chrono::minutes(5));
        report.broken = invariants.broken();
        if (!has_settings)
            report.broken.emplace_back("the hosts do not agree on the shared settings");
        if (settings.has_gone_back())
            report.broken.emplace_back("a stored setting went back");
        report.broken.append_range(recovery_checker.broken());
    }
    report.broken.append_range(promises.broken());
    report.broken.append_range(leaders.broken());
    report.agreement = recovery_checker.agreement();
    report.steps = invariants.steps();
    report.hash = world.transcript().hash();
    if (text != nullptr)
        *text = world.transcript().text();
    return report;
}

}  // namespace muster::sim
