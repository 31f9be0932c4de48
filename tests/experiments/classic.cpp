#include "tests/experiments/classic.h"

#include <algorithm>

#include "tests/experiments/cluster.h"
#include "tests/experiments/variants.h"

namespace muster::experiments {

namespace {

using namespace std::chrono_literals;
using sim::HostId;

constexpr std::size_t sizes[] = {8, 16, 28, 40, 56};
constexpr std::size_t deaths = 20;  // per run, sequentially

// Converts a duration to protocol periods.
double periods(const sim::World& world, Duration duration) {
    return seconds(duration) / seconds(world.host(0).config.swim.probe_interval);
}

Measures classic(const NodeConfig& config, std::uint64_t seed, std::size_t members) {
    sim::World world(options_of(config, seed));
    assemble(world, members, 15s);
    Measures all;
    const std::uint64_t before = world.total_traffic().datagrams_sent;
    world.run_for(40 * config.swim.probe_interval);
    all["messages"].push_back(static_cast<double>(world.total_traffic().datagrams_sent - before) /
                              (40 * static_cast<double>(members)));
    bool suspected = false;
    world.watch([&](HostId, const Effects& effects) {
        for (const MemberEvent& event : effects.events)
            suspected = suspected || event.kind == MemberEvent::Kind::Suspect;
    });
    Random random(seed);
    for (std::size_t i = 0; i < deaths; ++i) {
        const auto victim = static_cast<HostId>(1 + random.below(members - 1));
        world.run_for(random.below(config.swim.probe_interval));
        suspected = false;
        const TimePoint killed = world.now();
        world.kill(victim);
        world.run_until([&] { return suspected; }, 5min);
        all["detection"].push_back(periods(world, world.now() - killed));
        world.boot(victim);
        world.join(victim, {0});
        world.run_until([&] { return world.converged(); }, 15min);
        world.run_for(5s);
    }
    return all;
}

// Figure 4: members join sequentially, and every tenth message is lost at its receiver.
Measures join(const NodeConfig& config, std::uint64_t seed) {
    constexpr HostId members = 17;
    sim::World world(options_of(config, seed));
    world.network().link().loss = 0.1;
    for (HostId host = 0; host < members; ++host) {
        world.boot(world.add());
        if (host > 0)
            world.join(host, {0});
        world.run_for(5s);
    }
    world.run_for(175s - world.elapsed());
    std::size_t least = members;
    for (HostId host = 0; host < members; ++host)
        least = std::min(least, world.node(host).stats().alive);
    return {{"group", {static_cast<double>(least)}}};
}

}  // namespace

std::vector<Run> classic_runs(const Extent& extent) {
    std::vector<Run> runs;
    for (const std::string_view name : {"SWIM", "muster"}) {
        if (!extent.wants(name))
            continue;
        const auto config = variant(name).config;
        const std::string row(name);
        for (std::uint64_t i = 0; i < extent.repeats; ++i) {
            const std::uint64_t seed = extent.first_seed + i;
            for (const std::size_t members : sizes) {
                runs.push_back({row, seed, std::to_string(members) + " members",
                                [=] { return classic(config(), seed, members); }});
            }
            runs.push_back({row, seed, "17 join", [=] { return join(config(), seed); }});
        }
    }
    return runs;
}

}  // namespace muster::experiments
