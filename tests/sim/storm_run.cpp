#include "tests/sim/storm_run.h"

#include <algorithm>

#include "agent/sim/guarantees.h"
#include "agent/sim/invariants.h"
#include "tests/sim/aftermath.h"
#include "tests/sim/leaders.h"
#include "tests/sim/storm.h"

namespace muster::sim {

StormReport run_storm(std::uint64_t seed, std::string* text) {
    Random random(seed ^ 0x5EED57A7U);
    Options options;
    options.seed = seed;
    options.keep_text = text != nullptr;
    options.keep_events = false;
    // Some agents remember their earlier lives, some clusters probe as Serf's do, and in some the
    // wall clocks are good for nothing.
    options.disks = seed % 2 == 0;
    options.node.swim.probe_slots = seed % 3 != 0;
    options.wall_error = seed % 5 == 0 ? std::chrono::hours(1) : options.wall_error;
    const std::size_t hosts = 2 + static_cast<std::size_t>(random.below(11));
    const std::size_t voters = seed / 2 % 4 != 1 ? 0 : hosts >= 3 ? 3 : 1;
    const bool leaves = random.chance(0.5);
    if (voters > 0) {
        options.node.election.emplace();
    }
    World world(options);
    Invariants invariants(world);
    Guarantees promises(world, options.node.swim);
    Aftermath aftermath(world);
    Leaders leaders(world, voters);
    Storm storm(world, {.hosts = hosts,
                        .length = std::chrono::minutes(1 + random.below(3)),
                        .leaves = leaves,
                        .talk = random.chance(0.5),
                        .seeds = !leaves && random.chance(0.5),
                        .voters = voters});
    StormReport report;
    report.seed = seed;
    storm.rage();
    report.broken = invariants.broken();
    if (report.broken.empty()) {
        storm.calm();
        storm.reunite();
        aftermath.agree();
        leaders.judge();
        aftermath.judge();
        report.broken = invariants.broken();
        report.broken.insert(report.broken.end(), aftermath.broken().begin(),
                             aftermath.broken().end());
    }
    report.broken.insert(report.broken.end(), promises.broken().begin(), promises.broken().end());
    report.broken.insert(report.broken.end(), leaders.broken().begin(), leaders.broken().end());
    report.agreement = aftermath.agreement();
    report.steps = invariants.steps();
    report.hash = world.transcript().hash();
    if (text != nullptr) {
        *text = world.transcript().text();
    }
    return report;
}

}  // namespace muster::sim
