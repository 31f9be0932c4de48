// Which hosts have the leader's role after clean stops, if they run the role hooks of
// docs/leader.md.
#include <map>
#include <set>
#include <utility>

#include "agent/features/history/leader_tracker.h"
#include "swim/base/startup.h"
#include "tests/sim/voters.h"

namespace muster::sim {
namespace {

// Plays the role hook on each host. Only an event changes the role, so a stopped host can keep it.
class Roles {
public:
    explicit Roles(Sim& sim) : sim_(sim) {
        sim.watch([this](HostId host, const Effects& effects) {
            if (!runs_hook(host, effects))
                return;
            holders_.erase(host);
            if (sim_.leader(host).self)
                holders_.insert(host);
        });
    }

    Hosts holders() const { return {holders_.begin(), holders_.end()}; }

private:
    bool runs_hook(HostId host, const Effects& effects) {
        const Node& node = sim_.node(host);
        const election::LeaderStatus status = sim_.leader(host);
        const auto [tracker, is_start] = trackers_.try_emplace({host, sim_.run_id(host)});
        if (status.mode == election::Mode::Quorum)
            return is_start || !effects.leadership.empty();
        if (!has_view(node.start_phase()) && !node.leaving())
            return false;
        tracker->second.request();
        return tracker->second.poll({status.leader.value_or(""), status.self, node.leaving()}, 0)
            .has_value();
    }

    Sim& sim_;
    std::map<std::pair<HostId, RunId>, history::LeaderTracker> trackers_;
    std::set<HostId> holders_;
};

Options options_with_disks() {
    Options options = musterds();
    options.disks = true;
    return options;
}

Hosts start_cluster(Sim& sim, std::size_t size, std::uint8_t voters) {
    Hosts hosts;
    hosts.reserve(size);
    for (std::size_t i = 0; i < size; ++i)
        hosts.push_back(sim.add());
    for (const HostId host : hosts) {
        if (host < voters) {
            sim.config(host).election->config.candidate = true;
            sim.config(host).election->config.expect = voters;
        }
        sim.set_seeds(host, hosts);
        sim.boot(host);
    }
    sim.run_for(30s);
    return hosts;
}

void wait_for_exit(Sim& sim, const Hosts& hosts) {
    for (const HostId host : hosts)
        REQUIRE(sim.run_until([&] { return !sim.running(host); }, 1min));
}

TEST_CASE("Clean stops: a storm leaves the role on no stopped host, and on one after the starts") {
    const auto voters = static_cast<std::uint8_t>(GENERATE(0, 1, 3));
    Sim sim{GENERATE(from_range(seeds(4))), options_with_disks()};
    Random random(sim.seed());
    Roles roles(sim);
    const Hosts all = start_cluster(sim, 3 + random.below(std::uint64_t{3}), voters);
    REQUIRE(roles.holders().size() == 1);
    for (const Duration spread : {0ms, 0ms, 20ms, 300ms, 1000ms, 3000ms, 10000ms, 0ms, 500ms}) {
        CAPTURE(static_cast<int>(voters), spread.count());
        Hosts stopped = all;
        random.shuffle(stopped);
        if (random.chance(0.3))
            stopped.pop_back();
        for (const HostId host : stopped)
            sim.after(random.below(spread + 1ns), [&sim, host] { sim.leave(host); });
        wait_for_exit(sim, stopped);
        for (const HostId holder : roles.holders())
            REQUIRE(sim.running(holder));
        sim.run_for(random.below(20s));
        for (const HostId host : stopped)
            sim.after(random.below(15s), [&sim, host] { sim.boot(host); });
        sim.run_for(1min);
        REQUIRE(roles.holders().size() == 1);
        CHECK(sim.leader(roles.holders().front()).self);
    }
}

TEST_CASE("Clean stops: the role passes to a host that stays") {
    Sim sim{GENERATE(from_range(seeds(2))), options_with_disks()};
    Roles roles(sim);
    start_cluster(sim, 3, static_cast<std::uint8_t>(GENERATE(0, 3)));
    const Hosts former = roles.holders();
    REQUIRE(former.size() == 1);
    sim.leave(former.front());
    const auto has_passed = [&] {
        return roles.holders().size() == 1 && roles.holders() != former;
    };
    CHECK(sim.run_until(has_passed, 3s));
    CHECK_FALSE(sim.run_until([&] { return !has_passed(); }, 1min));
}

TEST_CASE("Clean stops: a restart keeps the role, but a stop before the next view gives it up") {
    Sim sim{GENERATE(from_range(seeds(2))), options_with_disks()};
    Roles roles(sim);
    start_cluster(sim, 2, /*voters=*/0);
    sim.kill(1);
    sim.stop_for_restart(0);
    sim.boot(0);
    sim.run_for(1s);
    REQUIRE_FALSE(has_view(sim.node(0).start_phase()));
    CHECK(roles.holders() == Hosts{0});
    SECTION("it stays") {
        CHECK_FALSE(sim.run_until([&] { return roles.holders().empty(); }, 2 * startup_period));
    }
    SECTION("it leaves, and names no host that it only presumes alive") {
        sim.watch([&](HostId, const Effects&) { CHECK_FALSE(sim.leader(0).leader); });
        sim.leave(0);
        wait_for_exit(sim, {0});
        CHECK(roles.holders().empty());
    }
}

}  // namespace
}  // namespace muster::sim
