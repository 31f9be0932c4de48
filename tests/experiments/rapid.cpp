#include "tests/experiments/rapid.h"

#include <algorithm>
#include <set>

#include "tests/experiments/cluster.h"
#include "tests/experiments/variants.h"

namespace muster::experiments {

namespace {

using namespace std::chrono_literals;
using sim::HostId;

constexpr std::size_t usual_members = 1000;
constexpr std::size_t bad_members = 10;
constexpr Duration length = 900s;

using Fault = void (*)(sim::World& world, HostId host);

struct Trouble {
    std::string_view name;
    Fault begin;
};

constexpr double most = 0.8;
constexpr Trouble troubles[] = {
    {"80% out",
     [](sim::World& world, HostId host) { world.network().set_host_loss(host, 0, most); }},
    {"80% in",
     [](sim::World& world, HostId host) { world.network().set_host_loss(host, most, 0); }},
    {"flip-flop",
     [](sim::World& world, HostId host) {
         world.flip_host(host, /*in=*/true, /*out=*/false, {20s, 20s, length});
     }},
};

// Measures what the healthy members report while some members are degraded.
Measures rapid(const NodeConfig& config, std::uint64_t seed, std::size_t members, Fault begin) {
    sim::World world(options_of(config, seed));
    assemble(world, members, 15s);
    const sim::Hosts drawn = draw(world, std::min(bad_members, members / 2), seed);
    const std::set<HostId> bad(drawn.begin(), drawn.end());
    std::map<Bytes, HostId, std::less<>> ids;
    for (HostId host = 0; host < members; ++host)
        ids.emplace(world.name(host), host);
    std::map<std::pair<HostId, HostId>, unsigned> removed;  // by observer and bad member
    double healthy_removed = 0;
    world.watch([&](HostId observer, const Effects& effects) {
        for (const MemberEvent& event : effects.events) {
            if (event.kind != MemberEvent::Kind::Failed || bad.contains(observer))
                continue;
            const HostId subject = ids.find(event.name)->second;
            if (bad.contains(subject))
                ++removed[{observer, subject}];
            else
                ++healthy_removed;
        }
    });
    for (const HostId host : bad)
        begin(world, host);
    world.run_for(length);

    Measures all;
    std::set<std::uint64_t> views;
    for (HostId observer = 0; observer < members; ++observer) {
        if (bad.contains(observer))
            continue;
        views.insert(world.node(observer).view_fingerprint());
        for (const HostId subject : bad) {
            all["removals"].push_back(removed[{observer, subject}]);
            all["out"].push_back(world.sees(observer, subject, cluster::Status::Failed) ? 100 : 0);
        }
    }
    all["views"].push_back(static_cast<double>(views.size()));
    all["healthy"].push_back(healthy_removed);
    return all;
}

}  // namespace

std::vector<Run> rapid_runs(const Extent& extent) {
    const std::size_t members = extent.members.value_or(usual_members);
    std::vector<Run> runs;
    for (const Trouble& trouble : troubles) {
        add_serf_and_muster(extent, trouble.name, runs,
                            [=](const NodeConfig& config, std::uint64_t seed) {
                                return rapid(config, seed, members, trouble.begin);
                            });
    }
    return runs;
}

}  // namespace muster::experiments
