#include "tests/experiments/partitions.h"

#include <algorithm>
#include <numeric>

#include "tests/experiments/cluster.h"
#include "tests/experiments/variants.h"

namespace muster::experiments {

namespace {

using namespace std::chrono_literals;
using sim::HostId;

constexpr Duration max_wait = 20min;
constexpr Duration shortest_cut = 45s;

struct Split {
    std::string_view name;
    HostId few = 0;  // the hosts 0 to few - 1 are on the observed side
    HostId members = 0;
    bool kills_rest = false;
    HostId workers = 0;  // further members, which are killed a minute before the cut
};

constexpr Split splits[] = {
    {"1 of 5", 1, 5},
    {"2 of 5", 2, 5},
    {"1 of 40", 1, 40},
    {"3 of 40", 3, 40},
    {"6 of 30", 6, 30},
    {"19 of 40", 19, 40},
    {"33 of 100", 33, 100},
    {"50 of 500", 50, 500},
    {"3 of 23 survive", 3, 23, /*kills_rest=*/true},
    {"1 of 3 after 100 workers", 1, 3, /*kills_rest=*/false, 100},
};

sim::Hosts range(HostId first, HostId end) {
    sim::Hosts hosts(end - first);
    std::ranges::iota(hosts, first);
    return hosts;
}

// Returns the seconds until each observer lists exactly `count` members as alive.
double until_all_list(sim::World& world, const sim::Hosts& observers, std::size_t count) {
    const TimePoint begin = world.now();
    const auto agrees = [&](HostId host) { return world.node(host).stats().alive == count; };
    while (!std::ranges::all_of(observers, agrees) && world.now() - begin < max_wait)
        world.run_for(100ms);
    return seconds(world.now() - begin);
}

Measures run_split(const NodeConfig& config, std::uint64_t seed, const Split& split) {
    sim::World world(options_of(config, seed));
    assemble(world, split.members + split.workers, 15s);
    if (split.workers > 0) {
        for (const HostId host : range(split.members, split.members + split.workers))
            world.kill(host);
        until_all_list(world, range(0, split.members), split.members);
        world.run_for(1min);
    }
    const sim::Hosts few = range(0, split.few);
    const sim::Hosts rest = range(split.few, split.members);
    std::map<Bytes, HostId, std::less<>> ids;
    for (HostId host = 0; host < world.size(); ++host)
        ids.emplace(world.name(host), host);
    double false_failures = 0;
    double suspicions = 0;
    world.watch([&](HostId observer, const Effects& effects) {
        for (const MemberEvent& event : effects.events) {
            if ((observer < split.few) != (ids.at(event.name) < split.few))
                continue;
            false_failures += event.kind == MemberEvent::Kind::Failed ? 1 : 0;
            suspicions += event.kind == MemberEvent::Kind::Suspect && observer >= split.few ? 1 : 0;
        }
    });

    const TimePoint cut = world.now();
    if (split.kills_rest)
        for (const HostId host : rest)
            world.kill(host);
    else
        world.network().partition({few, rest});
    Measures measures;
    measures["reported"] = {until_all_list(world, few, few.size())};
    if (!split.kills_rest) {
        world.run_for(std::max(Duration::zero(), cut + shortest_cut - world.now()) +
                      Random(seed).below(Duration(10s)));
        world.network().heal();
        measures["healed"] = {until_all_list(world, range(0, split.members), split.members)};
        world.run_for(30s);
    }
    measures["suspicions"] = {suspicions};
    measures["wrong"] = {false_failures};
    return measures;
}

}  // namespace

std::vector<Run> partition_runs(const Extent& extent) {
    std::vector<Run> runs;
    for (const Split& split : splits) {
        add_serf_and_muster(extent, split.name, runs,
                            [&split](const NodeConfig& config, std::uint64_t seed) {
                                return run_split(config, seed, split);
                            });
    }
    return runs;
}

}  // namespace muster::experiments
