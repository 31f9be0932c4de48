#include "tests/sim/availability/storm.h"

#include <array>

#include "agent/sim/invariants.h"
#include "tests/sim/availability/checker.h"
#include "tests/sim/availability/routing_checker.h"
#include "tests/sim/availability/small_cluster.h"
#include "tests/sim/data_writer.h"
#include "tests/sim/leaders.h"

namespace muster::sim {

using namespace std::chrono_literals;

namespace {

class OrdinaryEvents {
public:
    OrdinaryEvents(World& world, SmallCluster& cluster, AvailabilityChecker& checker,
                   RoutingChecker& routing, Random random)
        : world_(world), cluster_(cluster), checker_(checker), routing_(routing), random_(random) {}

    // Runs one event and the calm period after it.
    void run_one() {
        constexpr std::array events{&OrdinaryEvents::pull_cable,  &OrdinaryEvents::reboot_switch,
                                    &OrdinaryEvents::partition,   &OrdinaryEvents::pause,
                                    &OrdinaryEvents::crash,       &OrdinaryEvents::restart_agents,
                                    &OrdinaryEvents::deploy,      &OrdinaryEvents::cut_power,
                                    &OrdinaryEvents::block_gossip};
        (this->*events[random_.below(events.size())])();
        checker_.end_offences();
        wait(6s, 60s);
    }

private:
    void wait(Duration shortest, Duration longest) {
        world_.run_for(shortest + random_.below(longest - shortest));
    }
    void wait_out_outage() { wait(1s, random_.chance(0.05) ? 540s : 60s); }
    HostId any_host() { return static_cast<HostId>(random_.below(world_.size())); }
    SmallCluster::Fault any_fault() {
        return random_.chance(0.5) ? SmallCluster::Fault::LinkDown : SmallCluster::Fault::Firewall;
    }

    // Sometimes an agent is restarted during the outage.
    void repair_later() {
        wait_out_outage();
        if (random_.chance(0.2)) {
            const HostId host = any_host();
            cluster_.stop_for_restart(host);
            world_.boot(host);
            wait(1s, 20s);
        }
        world_.note(0, "the network is repaired");
        cluster_.repair();
    }

    void pull_cable() {
        const HostId host = any_host();
        world_.note(host, "is cut off");
        cluster_.partition({host}, any_fault());
        checker_.note_offence(host);
        repair_later();
    }

    // The first host has no primary, because a majority drops the instances of a failed member.
    void block_gossip() {
        world_.note(0, "loses only gossip");
        cluster_.partition({0}, SmallCluster::Fault::Firewall);
        checker_.note_offence(0);
        routing_.set_only_gossip_blocked(true);
        wait_out_outage();
        cluster_.repair();
        routing_.set_only_gossip_blocked(false);
    }

    void reboot_switch() {
        world_.note(0, "the switch fails");
        cluster_.fail_switch(any_fault());
        repair_later();
    }

    void partition() {
        if (world_.size() < 4)
            return pull_cable();
        Hosts side = cluster_.hosts();
        random_.shuffle(side);
        side.resize(2 + random_.below(side.size() - 3));
        for (const HostId host : side)
            world_.note(host, "is cut off with others");
        cluster_.partition(side, any_fault());
        repair_later();
    }

    void pause() {
        const HostId host = any_host();
        const bool suspends = random_.chance(0.5);
        suspends ? world_.suspend(host) : world_.pause(host);
        checker_.note_offence(host);
        wait_out_outage();
        suspends ? world_.wake_up(host) : world_.resume(host);
    }

    void crash() {
        const HostId host = any_host();
        world_.crash(host);
        checker_.note_offence(host);
        wait_out_outage();
        world_.boot(host);
    }

    void restart_agents() {
        const bool leaves = random_.chance(0.5);
        for (const HostId host : cluster_.hosts()) {
            leaves ? cluster_.leave(host) : cluster_.stop_for_restart(host);
            wait(300ms, 8s);
            world_.boot(host);
            wait(1s, 5s);
        }
    }

    void deploy() {
        for (const HostId host : cluster_.hosts()) {
            world_.set_services(host, {});
            wait(100ms, 3s);
            world_.set_services(host, world_.config(host).services);
            wait(1s, 3s);
        }
    }

    void cut_power() {
        Hosts order = cluster_.hosts();
        for (const HostId host : order)
            world_.crash(host);
        wait(1s, 60s);
        if (random_.chance(0.5))
            cluster_.renumber();
        random_.shuffle(order);
        for (const HostId host : order) {
            world_.boot(host);
            wait(0s, 200ms);
        }
    }

    World& world_;
    SmallCluster& cluster_;
    AvailabilityChecker& checker_;
    RoutingChecker& routing_;
    Random random_;
};

}  // namespace

StormReport run_availability_storm(std::uint64_t seed, std::string* text) {
    constexpr int events_per_storm = 6;
    Random random(seed ^ 0xA7A11AB1U);
    Options options = SmallCluster::options();
    options.seed = seed;
    options.keep_text = text != nullptr;
    options.keep_events = false;
    if (seed % 2 == 0)
        options.node.services.front().description.tags = {"replica"};
    World world(options);
    Invariants invariants(world);
    // Every tenth cluster is larger, so that sweeps must sample it.
    SmallCluster cluster(world, (seed % 10 == 0 ? 11 : 2) + random.below(9));
    Leaders leaders(world, cluster.voters());
    if (seed % 2 == 0) {
        world.config(1).services.front().description.tags = {"primary"};
        world.set_services(1, world.config(1).services);
        world.run_for(6s);  // the calm period that follows every change
    }
    AvailabilityChecker checker(world);
    RoutingChecker routing(world);
    OrdinaryEvents events(world, cluster, checker, routing, random.split());
    DataWriter writer(world);
    for (int i = 0; i < events_per_storm && checker.violation().empty(); ++i)
        events.run_one();
    writer.stop();
    leaders.judge();

    StormReport report;
    report.seed = seed;
    report.broken = invariants.broken();
    report.broken.append_range(leaders.broken());
    for (const std::string& violation : {checker.violation(), routing.violation()})
        if (!violation.empty())
            report.broken.push_back(violation);
    report.agreement = checker.longest_exclusion();
    report.steps = invariants.steps();
    report.hash = world.transcript().hash();
    if (text != nullptr)
        *text = world.transcript().text();
    return report;
}

}  // namespace muster::sim
