#include "tests/experiments/overload.h"

#include <algorithm>
#include <deque>

#include "tests/experiments/cluster.h"
#include "tests/experiments/variants.h"

namespace muster::experiments {

namespace {

using namespace std::chrono_literals;
using sim::HostId;

constexpr std::size_t congested_members = 30;
constexpr std::uint64_t kbits_per_member[] = {10, 6};

// The cluster is calm once it has agreed for five seconds, in which each member has sent fewer than
// three datagrams per second. An idle member sends two.
double seconds_until_calm(sim::World& world, double& peak) {
    constexpr std::size_t calm_seconds = 5;
    constexpr std::size_t max_seconds = 300;
    std::deque<std::uint64_t> sent{world.total_traffic().datagrams_sent};
    for (std::size_t second = 1; second <= max_seconds; ++second) {
        world.run_for(1s);
        const std::uint64_t total = world.total_traffic().datagrams_sent;
        peak = std::max(
            peak, static_cast<double>(total - sent.back()) / static_cast<double>(world.size()));
        if (!world.converged())
            sent.clear();
        sent.push_back(total);
        if (sent.size() > calm_seconds) {
            if (total - sent.front() < 3 * calm_seconds * world.size())
                return static_cast<double>(second - calm_seconds);
            sent.pop_front();
        }
    }
    return max_seconds;
}

Measures congestion(const NodeConfig& config, std::uint64_t seed, std::size_t members,
                    std::uint64_t kbits) {
    sim::Options options = options_of(config, seed);
    options.node.tags = {{"role", "web"}, {"version", "1.24.0"}, {"zone", "eu-west-1"}};
    sim::World world(options);
    assemble(world, members, 15s);
    world.network().bottleneck().set_limits({kbits * 1000 * members, 1400ms});
    world.run_for(15s);
    const sim::Hosts paused = draw(world, members / 3, seed);
    double false_failures = 0;
    world.watch([&](HostId, const Effects& effects) {
        for (const MemberEvent& event : effects.events) {
            const auto is_subject = [&](HostId host) { return world.name(host) == event.name; };
            if (event.kind == MemberEvent::Kind::Failed && std::ranges::none_of(paused, is_subject))
                ++false_failures;
        }
    });
    for (const HostId host : paused)
        world.pause(host);
    world.run_for(10s);
    for (const HostId host : paused)
        world.resume(host);
    double peak = 0;
    const double calm = seconds_until_calm(world, peak);
    world.run_for(1min);
    return {{"calm", {calm}}, {"wrong", {false_failures}}, {"peak", {peak}}};
}

// Returns the datagrams to and from one of 40 members that pauses for 6.5 s.
double datagrams_at_paused_member(const NodeConfig& config, std::uint64_t seed) {
    sim::World world(options_of(config, seed));
    assemble(world, 40, 15s);
    const HostId paused = 39;
    double datagrams = 0;
    world.tap([&](const sim::SentDatagram& sent) {
        datagrams += sent.from == paused || sent.to == paused ? 1 : 0;
    });
    world.pause(paused);
    world.run_for(6500ms);
    world.resume(paused);
    world.run_for(2s);
    return datagrams;
}

// Returns the push/pulls that one of twelve members starts when it restarts with three seeds.
double push_pulls_of_restart(NodeConfig config, std::uint64_t seed) {
    config.swim.push_pull_interval = 0s;
    sim::World world(options_of(config, seed));
    assemble(world, 12, 15s);
    const HostId restarted = 11;
    world.stop_for_restart(restarted);
    world.set_seeds(restarted, {0, 1, 2});
    const std::uint64_t before = world.traffic(restarted).streams_opened;
    world.boot(restarted);
    world.run_for(3s);
    return static_cast<double>(world.traffic(restarted).streams_opened - before);
}

// Returns the most push/pulls that 30 members start within 3 s, a minute after they joined at once.
// An even spread gives three.
double busiest_push_pull_window(const NodeConfig& config, std::uint64_t seed) {
    sim::World world(options_of(config, seed));
    assemble(world, 30, 45s);
    std::deque<std::uint64_t> opened;
    std::uint64_t busiest = 0;
    for (int second = 0; second < 35; ++second) {
        opened.push_back(world.total_traffic().streams_opened);
        if (opened.size() > 4)
            opened.pop_front();
        busiest = std::max(busiest, opened.back() - opened.front());
        world.run_for(1s);
    }
    return static_cast<double>(busiest);
}

}  // namespace

std::vector<Run> congestion_runs(const Extent& extent) {
    const std::size_t members = extent.members.value_or(congested_members);
    std::vector<Run> runs;
    for (const std::uint64_t kbits : kbits_per_member) {
        add_serf_and_muster(extent, std::to_string(kbits * members) + " kbit/s", runs,
                            [=](const NodeConfig& config, std::uint64_t seed) {
                                return congestion(config, seed, members, kbits);
                            });
    }
    return runs;
}

std::vector<Run> burst_runs(const Extent& extent) {
    std::vector<Run> runs;
    add_serf_and_muster(extent, "bursts", runs, [](const NodeConfig& config, std::uint64_t seed) {
        return Measures{{"pause", {datagrams_at_paused_member(config, seed)}},
                        {"restart", {push_pulls_of_restart(config, seed)}},
                        {"window", {busiest_push_pull_window(config, seed)}}};
    });
    return runs;
}

}  // namespace muster::experiments
