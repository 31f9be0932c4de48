#include "tests/experiments/cluster.h"

namespace muster::experiments {

sim::Options options_of(const NodeConfig& config, std::uint64_t seed) {
    sim::Options options;
    options.seed = seed;
    options.node = config;
    options.keep_events = false;
    return options;
}

void assemble(sim::World& world, std::size_t members, Duration quiet) {
    for (std::size_t i = 0; i < members; ++i)
        world.boot(world.add());
    for (sim::HostId host = 1; host < members; ++host)
        world.join(host, {0});
    world.run_until([&] { return world.converged(); }, std::chrono::minutes(10));
    world.run_for(quiet);
}

sim::Hosts draw(const sim::World& world, std::size_t count, std::uint64_t seed) {
    sim::Hosts hosts;
    for (sim::HostId host = 1; host < world.size(); ++host)
        hosts.push_back(host);
    Random random(seed ^ 0x5EEDU);
    random.shuffle(hosts);
    hosts.resize(count);
    return hosts;
}

double seconds(Duration duration) {
    return std::chrono::duration<double>(duration).count();
}

}  // namespace muster::experiments
