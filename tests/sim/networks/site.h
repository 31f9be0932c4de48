// Site is a cluster with default settings whose links a test can delay. Each host offers "web".
#pragma once

#include "tests/sim/availability/small_cluster.h"
#include "tests/sim/locks/agents.h"
#include "tests/sim/locks/checker.h"
#include "tests/sim/locks/clients.h"
#include "tests/sim/sim.h"

namespace muster::sim {

struct Site {
    // The first `voters` hosts vote.
    Site(std::uint64_t seed, std::size_t size, std::size_t voters)
        : sim(seed, SmallCluster::options()), agents(sim, size, voters) {
        for (HostId host = 0; host < size; ++host)
            sim.step_wall(host, 24h * 365 * 50);
        REQUIRE(sim.run_until([&] { return (voters == 0 || agents.leader()) && sim.converged(); },
                              1min));
        sim.run_for(15s);
    }

    void set_delay(HostId from, HostId to, Duration delay) {
        sim.network().link(from, to) = {.delay_min = delay + 100us, .delay_mean = delay + 400us};
    }
    void set_uplink(HostId host, Duration delay) {
        for (HostId other = 0; other < sim.size(); ++other)
            if (other != host)
                set_delay(host, other, delay);
    }
    void set_round_trips(Duration round_trip) {
        for (HostId host = 0; host < sim.size(); ++host)
            set_uplink(host, round_trip / 2);
    }
    void cut(HostId a, HostId b) {
        sim.block(a, b);
        sim.block(b, a);
    }

    HostId leader() {
        REQUIRE(sim.run_until([&] { return agents.leader().has_value(); }, 30s));
        return *agents.leader();
    }
    LockClient& hold(HostId host, const Bytes& name) {
        LockClient& client = clients.acquire(host, {.name = name});
        REQUIRE(sim.run_until([&] { return client.holds(); }, 30s));
        return client;
    }
    ProbePaths paths(HostId host) const { return sim.node(host).probe_paths(sim.local_time(host)); }

    Sim sim;
    Agents agents;
    LockChecker checker{agents};
    LockClients clients{agents, checker};
};

}  // namespace muster::sim
