// How fast absent hosts are found, and what the search costs (agent/core/node/search.h).
#include <algorithm>
#include <iostream>

#include "swim/base/startup.h"
#include "tests/sim/life/fleet.h"
#include "tests/sim/voters.h"

namespace muster::sim {
namespace {

constexpr std::array all_credentials = {Credentials::Invitations, Credentials::SharedKey,
                                        Credentials::None};

// Returns the bytes that the running hosts send in ten minutes, with IP and transport headers. A
// stream counts as four packets besides its data, which is what a silent host causes.
double idle_bytes(Sim& sim) {
    const auto sent = [&] {
        const TrafficCounters all = sim.total_traffic();
        return all.bytes_sent + all.stream_bytes_sent + 28 * all.datagrams_sent +
               4 * 60 * all.streams_opened;
    };
    const std::uint64_t before = sent();
    sim.run_for(10min);
    return static_cast<double>(sent() - before);
}

// Returns the idle traffic of `live` hosts after `gone` others have died, including the seed.
double traffic_with(Credentials credentials, std::size_t live, std::size_t gone) {
    Sim sim{1, life_options()};
    Fleet fleet(sim, credentials, live + gone);
    for (std::size_t i = 0; i < gone; ++i)
        fleet.stop(fleet.hosts()[i], /*is_clean=*/false);
    pass_time(sim, 60h);
    return idle_bytes(sim);
}

TEST_CASE("Search: hosts that are gone for good add at most a quarter to the idle traffic") {
    const Credentials credentials = GENERATE(from_range(all_credentials));
    const auto [live, gone] = GENERATE(table<std::size_t, std::size_t>({{2, 1}, {2, 8}, {5, 5}}));
    CHECK(traffic_with(credentials, live, gone) <= 1.25 * traffic_with(credentials, live, 0));
}

TEST_CASE("Search: nothing is sent for it while every host is present") {
    Sim sim{1, life_options()};
    Fleet fleet(sim, GENERATE(from_range(all_credentials)), 3);
    sim.run_for(1min);
    std::size_t pings = 0;
    sim.tap([&](const SentDatagram& sent) { pings += one_if(carries<swim::Ping>(sent.packet)); });
    const std::uint64_t streams = sim.total_traffic().streams_opened;
    sim.run_for(10min);
    // Each host probes once a second. It has a push/pull, and compares its host list, every 30 s.
    CHECK(pings <= 3 * 601);
    CHECK(sim.total_traffic().streams_opened - streams <=
          (fleet.seeds().empty() ? 2U : 1U) * 3 * 21);
}

TEST_CASE("Search: a listed host that has left is sought until it is evicted or pruned") {
    Sim sim{1, life_options()};
    Fleet fleet(sim, Credentials::Invitations, 3);
    const Hosts hosts = fleet.hosts();
    fleet.stop(hosts[2], /*is_clean=*/true);
    sim.run_for(1min);
    const std::string action = GENERATE("none", "evict", "prune");
    if (action == "evict")
        fleet.remove(hosts[2]);
    if (action == "prune")
        sim.force_leave(hosts[0], sim.name(hosts[2]), /*prune=*/true);
    pass_time(sim, 24h * 60);
    sim.restart(hosts[0]);
    sim.restart(hosts[1]);
    std::size_t pings = 0;
    sim.tap([&](const SentDatagram& sent) { pings += one_if(sent.to == hosts[2]); });
    sim.run_for(1min);
    CHECK((pings > 0) == (action == "none"));
}

TEST_CASE("Search: an evicted seed is neither pinged nor reported") {
    Sim sim{GENERATE(from_range(seeds(2))), life_options()};
    Fleet fleet(sim, Credentials::Invitations, 3);
    const Hosts hosts = fleet.hosts();
    fleet.stop(hosts[0], /*is_clean=*/true);
    fleet.remove(hosts[0]);
    // The first host of another cluster gets the seed's address.
    Fleet other(sim, Credentials::Invitations, 1);
    const HostId stranger = other.hosts()[0];
    other.stop(stranger, /*is_clean=*/true);
    sim.move_to_address_of(stranger, hosts[0]);
    sim.boot(stranger);
    fleet.stop(hosts[2], /*is_clean=*/true);
    if (GENERATE(false, true)) {
        fleet.stop(hosts[1], /*is_clean=*/true);
        sim.boot(hosts[1]);
    } else {
        sim.run_for(2min);
    }
    std::size_t datagrams = 0;
    sim.tap([&](const SentDatagram& sent) { datagrams += one_if(sent.to == stranger); });
    sim.run_for(2min);
    CHECK(datagrams == 0);
    CHECK_FALSE(sim.node(hosts[1]).feature<HostDriver>().unlisted_at());
}

TEST_CASE("Search: a returning host finds a replacement at the address of its evicted seed") {
    Sim sim{GENERATE(from_range(seeds(3))), life_options()};
    Fleet fleet(sim, Credentials::Invitations, 3);
    const Hosts hosts = fleet.hosts();
    fleet.stop(hosts[0], /*is_clean=*/true);
    fleet.remove(hosts[0]);
    fleet.stop(hosts[1], /*is_clean=*/true);
    const HostId replacement = sim.add();
    sim.move_to_address_of(replacement, hosts[0]);
    fleet.install(replacement);
    sim.boot(replacement);
    sim.run_for(1min);
    fleet.stop(hosts[2], /*is_clean=*/true);
    // Neither of the two has the other's address, so only the identity's seed can unite them.
    sim.move(hosts[1]);
    sim.boot(hosts[1]);
    fleet.reunite(15s);
}

TEST_CASE("Search: hosts whose saved addresses are all stale meet at a seed of their identities") {
    Sim sim{GENERATE(from_range(seeds(3))), life_options()};
    const bool is_clean = GENERATE(false, true);
    const bool was_evicted = GENERATE(false, true);
    CAPTURE(is_clean, was_evicted);
    Fleet fleet(sim, Credentials::Invitations, 3);
    const Hosts hosts = fleet.hosts();
    fleet.stop(hosts[0], is_clean);
    if (was_evicted)
        fleet.remove(hosts[0]);
    fleet.stop(hosts[1], is_clean);
    fleet.stop(hosts[2], is_clean);
    sim.move_to_address_of(hosts[2], hosts[0]);
    sim.move(hosts[1]);
    sim.boot(hosts[2]);
    sim.boot(hosts[1]);
    CHECK(sim.run_until(
        [&] {
            return sim.sees(hosts[1], hosts[2], Status::Alive) &&
                   sim.sees(hosts[2], hosts[1], Status::Alive);
        },
        startup_period));
}

TEST_CASE("Search: two pairs with stale addresses meet at a seed of their identities") {
    Sim sim{GENERATE(from_range(seeds(3))), life_options()};
    Fleet fleet(sim, Credentials::Invitations, 5);
    const Hosts hosts = fleet.hosts();
    fleet.stop(hosts[0], /*is_clean=*/true);
    fleet.remove(hosts[0]);
    for (const HostId host : but(hosts, hosts[0]))
        fleet.stop(host, /*is_clean=*/true);
    // Each pair forms while the seed's address is unused, and knows only old addresses of the
    // other.
    for (const HostId host : but(hosts, hosts[0])) {
        sim.move(host);
        sim.boot(host);
    }
    sim.join(hosts[1], {hosts[2]});
    sim.join(hosts[3], {hosts[4]});
    sim.run_for(2min);
    REQUIRE_FALSE(sim.sees(hosts[1], hosts[3], Status::Alive));
    fleet.stop(hosts[4], /*is_clean=*/true);
    sim.move_to_address_of(hosts[4], hosts[0]);
    sim.boot(hosts[4]);
    fleet.reunite(1min);
}

TEST_CASE("Search: a booting host waits for a listed host that it has reaped, unless evicted") {
    Sim sim{1, life_options()};
    Fleet fleet(sim, Credentials::Invitations, 2);
    const Hosts hosts = fleet.hosts();
    fleet.stop(hosts[1], /*is_clean=*/true);
    pass_time(sim, 60h);
    REQUIRE(sim.node(hosts[0]).member_count() == 1);
    const bool is_evicted = GENERATE(false, true);
    const bool is_boot = GENERATE(false, true);
    CAPTURE(is_evicted, is_boot);
    if (is_evicted)
        fleet.remove(hosts[1]);
    fleet.stop(hosts[0], /*is_clean=*/is_boot);
    sim.boot(hosts[0]);
    const auto is_ready = [&] { return has_view(sim.node(hosts[0]).start_phase()); };
    CHECK(sim.run_until(is_ready, 9s) == (is_evicted || !is_boot));
    CHECK(sim.run_until(is_ready, 2s));
}

TEST_CASE("Search: a join succeeds on either side of a missed key change") {
    Sim sim{GENERATE(from_range(seeds(3))), life_options()};
    Fleet fleet(sim, Credentials::Invitations, 2);
    const Hosts hosts = fleet.hosts();
    fleet.stop(hosts[1], /*is_clean=*/true);
    fleet.change_key(hosts[0]);
    fleet.stop(hosts[0], /*is_clean=*/true);
    for (const HostId host : hosts) {  // neither has the other's new address
        sim.move(host);
        sim.boot(host);
    }
    sim.run_for(1min);
    REQUIRE_FALSE(fleet.split().empty());
    const HostId joiner = hosts[GENERATE(0U, 1U)];
    const TimePoint asked = sim.now();
    const RequestId request = sim.join(joiner, but(hosts, joiner));
    REQUIRE(sim.run_until([&] { return static_cast<bool>(sim.outcome(request)); }, 5s));
    CHECK(sim.outcome(request)->succeeded == 1);
    fleet.reunite(asked + 5s - sim.now());
}

TEST_CASE("Search: two invited hosts on a slow link find each other after a weekend") {
    Options options = life_options();
    options.link.delay_min = options.link.delay_mean = 300ms;
    Sim sim{GENERATE(from_range(seeds(3))), options};
    Fleet fleet(sim, Credentials::Invitations, 2);
    const HostId first = fleet.hosts().front();
    fleet.stop(first, /*is_clean=*/true);
    fleet.change_key(fleet.hosts().back());
    if (GENERATE(false, true))
        fleet.wipe(first);
    pass_time(sim, 60h);
    sim.boot(first);
    fleet.reunite(15s);
}

TEST_CASE("Search: a host returns over any link that is fast enough for a join") {
    Sim sim{1, life_options()};
    Fleet fleet(sim, GENERATE(from_range(all_credentials)), 2);
    fleet.stop(fleet.hosts().back(), /*is_clean=*/GENERATE(false, true));
    if (GENERATE(false, true))
        fleet.change_key(fleet.hosts().front());
    sim.run_for(1min);
    sim.network().link().delay_min = sim.network().link().delay_mean = 1500ms;
    sim.boot(fleet.hosts().back());
    fleet.reunite(1min);
}

// Prints the rows of tests/bench/results.md, "Finding absent hosts".
TEST_CASE("Search: figures", "[.figures]") {
    std::vector<Duration> starts;
    std::vector<Duration> repairs;
    double traffic = 0;
    for (const Credentials credentials : all_credentials) {
        for (const std::size_t size : {2U, 3U, 5U, 10U}) {
            Sim sim{size, life_options()};
            Fleet fleet(sim, credentials, size);
            const Hosts& hosts = fleet.hosts();
            for (const Duration absence : {1min, 20min, 60min * 60, 60min * 24 * 60}) {
                for (const HostId host : {hosts.front(), hosts.back()}) {
                    fleet.stop(host, /*is_clean=*/true);
                    pass_time(sim, absence);
                    sim.boot(host);
                    starts.push_back(fleet.reunite(1h));
                    sim.run_for(1min);
                }
                const auto middle = hosts.begin() + std::ssize(hosts) / 2;
                sim.partition({hosts.begin(), middle}, {middle, hosts.end()});
                pass_time(sim, absence);
                sim.heal();
                repairs.push_back(fleet.reunite(1h));
                sim.run_for(1min);
            }
            if (size < 10) {
                traffic = std::max(traffic, traffic_with(credentials, size, 10 - size) /
                                                traffic_with(credentials, size, 0));
            }
        }
    }
    for (auto [name, times] : {std::pair("start", starts), std::pair("repair", repairs)}) {
        std::ranges::sort(times);
        std::cout << name << ": median " << times[times.size() / 2] / 1ms << " ms, worst "
                  << times.back() / 1ms << " ms, " << times.size() << " cases\n";
    }
    std::cout << "idle traffic with hosts gone: at worst " << traffic << " times\n";
}

TEST_CASE("Returning voters: one that returned after a new spare keeps its vote when it stops") {
    Sim sim(GENERATE(from_range(seeds(3))), life_options());
    Fleet fleet(sim, Credentials::None, 3, 3);
    REQUIRE(sim.run_until([&] { return fleet.has_leader(); }, 1min));
    const Hosts voters = fleet.hosts();
    for (const HostId host : voters)
        fleet.stop(host, /*is_clean=*/true);
    const HostId spare = sim.add();
    sim.config(spare).election->config = sim.config(voters[0]).election->config;
    fleet.install(spare);
    sim.config(voters[0]).election->config.priority = 200;
    for (const HostId host : {voters[0], spare, voters[1], voters[2]}) {
        sim.boot(host);
        sim.run_for(1s);
    }
    sim.run_for(2min);
    REQUIRE(sim.leader(voters[0]).self);
    const auto id = sim.node(voters[2]).election()->stored_state().id;
    fleet.stop(voters[2], /*is_clean=*/true);
    sim.run_for(30s);
    const auto after = sim.leader(voters[0]).voters;
    CHECK(std::ranges::any_of(after, [&](const auto& each) { return each.id == id; }));
}

TEST_CASE("Rebuilding voters: the next may stop as soon as the last one lists all as reachable") {
    Sim sim(GENERATE(from_range(seeds(4))), life_options());
    Fleet fleet(sim, Credentials::Invitations, 3, 3);
    REQUIRE(sim.run_until([&] { return fleet.has_leader(); }, 1min));
    for (std::size_t turn = 0; turn < 6; ++turn) {
        const HostId host = fleet.hosts()[turn % 3];
        fleet.stop(host, /*is_clean=*/false);
        fleet.wipe(host);
        sim.boot(host);
        const auto is_ready = [&] {
            const election::LeaderStatus status = sim.leader(host);
            return status.leader && std::ranges::count_if(status.voters, [](const auto& voter) {
                                        return voter.reachable;
                                    }) == 3;
        };
        REQUIRE(sim.run_until(is_ready, 2min));
    }
}

}  // namespace
}  // namespace muster::sim
