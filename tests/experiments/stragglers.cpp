#include "tests/experiments/stragglers.h"

#include "tests/experiments/cluster.h"
#include "tests/sim/event_delays.h"

namespace muster::experiments {

namespace {

using namespace std::chrono_literals;

struct GossipSettings {
    const char* name;
    bool repair;
    unsigned retransmit_mult;
};

constexpr GossipSettings compared_settings[] = {
    {"no repair", false, 4},
    {"repair", true, 4},
    {"retransmit_mult 3", true, 3},
    {"retransmit_mult 2", true, 2},
};

Measures measure_stragglers(const GossipSettings& settings, std::uint64_t seed, std::size_t members,
                            double loss) {
    constexpr std::size_t events = 2000;
    NodeConfig config;
    config.swim.repair = settings.repair;
    config.swim.retransmit_mult = settings.retransmit_mult;
    sim::World world(options_of(config, seed));
    assemble(world, members, 15s);
    world.network().link().loss = loss;
    const std::uint64_t bytes_before = world.total_traffic().bytes_sent;
    Measures measures;
    for (const Duration delay : sim::event_delays(world, events, 2min)) {
        measures["delay"].push_back(seconds(delay));
        measures["over 1 s"].push_back(delay > 1s ? 1 : 0);
        measures["over 5 s"].push_back(delay > 5s ? 1 : 0);
    }
    measures["bytes"] = {static_cast<double>(world.total_traffic().bytes_sent - bytes_before) /
                         static_cast<double>(events * members)};
    return measures;
}

}  // namespace

std::vector<Run> straggler_runs(const Extent& extent) {
    const std::size_t members = extent.members.value_or(50);
    std::vector<Run> runs;
    for (const unsigned loss : {0U, 10U}) {
        for (const GossipSettings& settings : compared_settings) {
            const std::string row = settings.name + (", " + std::to_string(loss)) + " % lost";
            for (std::uint64_t i = 0; extent.wants(row) && i < extent.repeats; ++i) {
                const std::uint64_t seed = extent.first_seed + i;
                runs.push_back(
                    {row, seed, std::to_string(members) + " members",
                     [=] { return measure_stragglers(settings, seed, members, loss / 100.0); }});
            }
        }
    }
    return runs;
}

}  // namespace muster::experiments
