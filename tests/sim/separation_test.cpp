// Automatic joins never merge two clusters, and still find the cluster (JoinGuard).
#include "agent/core/node/join_guard.h"
#include "tests/sim/sim.h"
#include "tests/support/keys.h"

namespace muster::sim {
namespace {

// Runs the test case twice: without a key, and with one key for all clusters.
Options with_and_without_key() {
    Options options = lan();
    if (GENERATE(false, true))
        (void)options.keyring.install(test::key_of('k', swim::max_key_size));
    return options;
}

Options remembering(Options options = with_and_without_key()) {
    options.disks = true;
    return options;
}

// Starts `count` hosts whose only seed is the first of them, or `seed`.
Hosts start_group(Sim& sim, std::size_t count, std::optional<HostId> seed = {}) {
    Hosts group;
    for (std::size_t i = 0; i < count; ++i) {
        group.push_back(sim.add());
        sim.set_seeds(group.back(), {seed.value_or(group.front())});
        sim.boot(group.back());
    }
    sim.run_for(10s);
    return group;
}

void leave_and_exit(Sim& sim, HostId host) {
    sim.leave(host);
    REQUIRE(sim.run_until([&] { return !sim.running(host); }, 60s));
}

void check_apart(const Sim& sim, HostId a, HostId b) {
    CHECK(sim.sees(a, b, Status::None));
    CHECK(sim.sees(b, a, Status::None));
}

bool has_declined_seed(const Sim& sim, HostId host) {
    const auto& failures = sim.node(host).unreachable_seeds();
    return !failures.empty() && is_another_cluster(failures.front());
}

TEST_CASE("JoinGuard: a host that leaves and gets another cluster's seed does not merge the two") {
    Sim sim{GENERATE(from_range(seeds(3))), remembering()};
    const Hosts old_cluster = start_group(sim, GENERATE(2U, 4U));
    const Hosts new_cluster = start_group(sim, 2);
    const bool was_seed = GENERATE(false, true);
    const bool is_new_seed_down = GENERATE(false, true);
    const HostId mover = was_seed ? old_cluster[0] : old_cluster[1];
    const HostId stayer = was_seed ? old_cluster[1] : old_cluster[0];
    leave_and_exit(sim, mover);
    sim.set_seeds(mover, {new_cluster[0]});
    if (is_new_seed_down)
        sim.partition(old_cluster, new_cluster);
    sim.boot(mover);
    sim.run_for(1min);
    sim.restart(mover);
    sim.run_for(1min);
    sim.heal();
    sim.run_for(5min);
    // Until it has joined elsewhere, it accepts the former members that have it as their seed.
    const bool has_moved = !(was_seed && is_new_seed_down);
    CHECK(sim.sees(new_cluster[1], mover, has_moved ? Status::Alive : Status::None));
    CHECK(sim.sees(stayer, mover, has_moved ? Status::Left : Status::Alive));
    check_apart(sim, stayer, new_cluster[1]);
    CHECK(has_declined_seed(sim, has_moved ? stayer : mover) == was_seed);
}

TEST_CASE("JoinGuard: a seed that moves gives its new seeds a head start over its former members") {
    Options options = remembering();
    options.resolver_delay = 1500ms;
    Sim sim{GENERATE(from_range(seeds(3))), options};
    const Hosts own = start_group(sim, 2);
    const HostId other = start_group(sim, 1).front();
    leave_and_exit(sim, own[0]);
    // The former member tries its seed one second before that has resolved its new seed.
    sim.restart(own[1]);
    sim.run_for(1s);
    sim.set_seeds(own[0], {other});
    sim.boot(own[0]);
    sim.run_for(1min);
    CHECK(sim.sees(other, own[0], Status::Alive));
    check_apart(sim, own[1], other);
}

TEST_CASE("JoinGuard: a host that waits for its new seeds accepts a new host at once") {
    Sim sim{GENERATE(from_range(seeds(3))), remembering()};
    const Hosts group = start_group(sim, 2);
    const HostId silent = sim.add();
    const HostId newcomer = sim.add();
    leave_and_exit(sim, group[1]);
    sim.set_seeds(group[1], {silent});
    sim.boot(group[1]);
    sim.run_for(100ms);
    sim.set_seeds(newcomer, {group[1]});
    sim.boot(newcomer);
    CHECK(sim.run_until([&] { return sim.sees(newcomer, group[1], Status::Alive); }, 1s));
}

TEST_CASE("JoinGuard: hosts that have left and are each other's new seeds do not wait") {
    Sim sim{GENERATE(from_range(seeds(3))), remembering()};
    const Hosts group = start_group(sim, 3);
    for (const HostId host : {group[1], group[2]})
        leave_and_exit(sim, host);
    sim.kill(group[0]);
    sim.set_seeds(group[1], {group[2]});
    sim.set_seeds(group[2], {group[1]});
    sim.boot(group[1]);
    sim.run_for(100ms);
    sim.boot(group[2]);
    CHECK(sim.run_until([&] { return sim.sees(group[1], group[2], Status::Alive); }, 1s));
}

TEST_CASE("JoinGuard: a host that leaves and keeps a seed finds its members without that seed") {
    Sim sim{GENERATE(from_range(seeds(3))), remembering()};
    const Hosts group = start_group(sim, 3);
    const HostId unused = sim.add();
    leave_and_exit(sim, group[2]);
    sim.kill(group[0]);
    sim.set_seeds(group[2], {unused, group[0]});
    sim.boot(group[2]);
    CHECK(sim.run_until([&] { return sim.sees(group[1], group[2], Status::Alive); }, 5s));
}

TEST_CASE("JoinGuard: a host that leaves and gets another seed of its cluster forgets no member") {
    Sim sim{GENERATE(from_range(seeds(3))), remembering()};
    const Hosts group = start_group(sim, 3);
    sim.kill(group[0]);
    sim.run_for(2min);
    leave_and_exit(sim, group[1]);
    sim.set_seeds(group[1], {group[2]});
    sim.boot(group[1]);
    sim.run_for(5s);
    CHECK(sim.sees(group[1], group[2], Status::Alive));
    CHECK(sim.sees(group[1], group[0], Status::Failed));
}

TEST_CASE("JoinGuard: two hosts that move together do not merge the clusters") {
    Sim sim{GENERATE(from_range(seeds(3))), remembering()};
    const Hosts own = start_group(sim, 4);
    const Hosts other = start_group(sim, 2);
    for (const HostId mover : {own[0], own[1]})
        leave_and_exit(sim, mover);
    sim.run_for(1min);
    for (const HostId mover : {own[1], own[0]}) {
        sim.set_seeds(mover, {other[0]});
        sim.boot(mover);
        sim.run_for(5s);
    }
    sim.run_for(5min);
    CHECK(sim.sees(other[1], own[0], Status::Alive));
    check_apart(sim, own[2], other[1]);
}

TEST_CASE("JoinGuard: seeds that were rebuilt under new names are joined if they have the label") {
    Options options = remembering(lan());
    options.label = GENERATE("", "prod");
    Sim sim{GENERATE(from_range(seeds(3))), options};
    const Hosts own = start_group(sim, 3);
    sim.kill(own[0]);
    sim.run_for(2min);
    const HostId rebuilt = sim.add();
    sim.move_to_address_of(rebuilt, own[0]);
    sim.partition(own, {rebuilt});
    sim.boot(rebuilt);
    start_group(sim, 1, rebuilt);
    sim.heal();
    sim.run_for(15s);
    CHECK(sim.sees(own[1], rebuilt, options.label.empty() ? Status::None : Status::Alive));
}

TEST_CASE("JoinGuard: strangers with the label at several seeds' addresses are rebuilt seeds") {
    const auto [seed_count, others, is_joined] = GENERATE(table<HostId, std::size_t, bool>({
        {2, 0, true},
        {2, 1, true},   // they have all of the seeds' addresses
        {3, 0, true},   // they have no other address
        {3, 1, false},  // another cluster has got two of the addresses
    }));
    CAPTURE(seed_count, others);
    Options options = remembering(lan());
    options.label = "prod";
    Sim sim{GENERATE(from_range(seeds(3))), options};
    const Hosts own = start_group(sim, 4);
    for (const HostId host : own)
        sim.set_seeds(host, {own.begin(), own.begin() + seed_count});
    sim.set_seeds(own[2], {own[3]});
    sim.run_for(5min);
    const Hosts rebuilt{sim.add(), sim.add()};
    for (const std::size_t i : {0U, 1U}) {
        sim.kill(own[i]);
        sim.move_to_address_of(rebuilt[i], own[i]);
    }
    sim.run_for(2min);
    sim.partition(own, rebuilt);
    for (const HostId host : rebuilt) {
        sim.set_seeds(host, rebuilt);
        sim.boot(host);
    }
    start_group(sim, others, rebuilt[0]);
    sim.run_for(1min);
    sim.heal();
    sim.run_for(1min);
    CHECK(sim.sees(own[3], rebuilt[0], is_joined ? Status::Alive : Status::None));
}

TEST_CASE("JoinGuard: a member whose seeds are replaced without a leave stays in its cluster") {
    Sim sim{GENERATE(from_range(seeds(3))), remembering()};
    const Hosts own = start_group(sim, 3);
    const Hosts other = start_group(sim, 2);
    sim.set_seeds(own[2], {other[0]});
    for (int restarts = 0; restarts < 2; ++restarts) {
        sim.stop_for_restart(own[2]);
        sim.boot(own[2]);
        sim.run_for(2min);
        CHECK(sim.sees(own[0], own[2], Status::Alive));
        check_apart(sim, own[2], other[0]);
        CHECK(has_declined_seed(sim, own[2]));
    }
    sim.join(own[2], {other[0]});
    sim.settle(repair);
}

TEST_CASE("JoinGuard: a dead seed's address that another cluster reuses is not joined") {
    Sim sim{GENERATE(from_range(seeds(3))), remembering()};
    const Hosts own = start_group(sim, GENERATE(2U, 4U));
    const Hosts other = start_group(sim, 1);
    sim.kill(own[0]);
    sim.run_for(3min);
    if (GENERATE(false, true)) {  // nothing but the snapshot's seeds remembers the address
        sim.force_leave(own[1], sim.name(own[0]), /*prune=*/true);
        sim.run_for(1min);
        sim.restart(own[1]);
    }
    const bool knows_others = own.size() > 2;
    const HostId foreign = sim.add();
    sim.move_to_address_of(foreign, own[0]);
    sim.partition(own, {foreign});
    sim.set_seeds(foreign, {other[0]});
    sim.boot(foreign);
    sim.run_for(1s);
    sim.heal();
    sim.run_for(20min);
    // A lone agent always follows its seeds.
    CHECK(sim.sees(own[1], other[0], knows_others ? Status::None : Status::Alive));
    CHECK(has_declined_seed(sim, own[1]) == knows_others);
}

TEST_CASE("JoinGuard: a new seed is checked if a forgotten member had its address") {
    Sim sim{GENERATE(from_range(seeds(3))), with_and_without_key()};
    const Hosts own = start_group(sim, 3);
    const Hosts other = start_group(sim, 2);
    leave_and_exit(sim, own[2]);
    sim.force_leave(own[1], sim.name(own[2]), /*prune=*/true);
    sim.run_for(2min);
    const bool has_moved = GENERATE(false, true);
    sim.set_seeds(own[2], {has_moved ? other[0] : own[2]});
    sim.boot(own[2]);
    sim.run_for(10s);
    sim.set_seeds(own[1], {own[0], own[2]});
    sim.run_for(5min);
    CHECK(sim.sees(own[1], own[2], has_moved ? Status::None : Status::Alive));
}

TEST_CASE("JoinGuard: a failed host that is rebuilt in another cluster refuses its former one") {
    Sim sim{GENERATE(from_range(seeds(3))), with_and_without_key()};
    const Hosts own = start_group(sim, 3);
    const Hosts other = start_group(sim, 2);
    sim.kill(own[2]);
    sim.run_for(2min);
    sim.set_seeds(own[2], {other[0]});
    sim.partition({own[0], own[1]}, {own[2]});
    sim.boot(own[2]);
    sim.run_for(100ms);
    sim.heal();
    for (int round = 0; round < 60; ++round) {  // its acks could carry these updates
        sim.set_tags(other[1], {{"round", std::to_string(round)}});
        sim.run_for(1s);
    }
    check_apart(sim, own[0], other[1]);
    CHECK(sim.node(own[2]).last_refused_join().has_value());
    sim.join(own[2], {own[0]});
    sim.run_for(2min);
    CHECK_FALSE(sim.node(own[2]).last_refused_join().has_value());
}

TEST_CASE("JoinGuard: a rebuilt host gives its seeds a head start over its former cluster") {
    Options options = with_and_without_key();
    options.resolver_delay = 1500ms;
    Sim sim{GENERATE(from_range(seeds(3))), options};
    const Hosts own = start_group(sim, 3);
    const Hosts other = start_group(sim, 2);
    sim.kill(own[2]);
    sim.run_for(2min);
    sim.set_seeds(own[2], {other[0]});
    sim.boot(own[2]);
    SECTION("it moves if they answer") {
        sim.run_for(1min);
        CHECK(sim.sees(other[1], own[2], Status::Alive));
        check_apart(sim, own[0], other[1]);
    }
    SECTION("it returns if they are silent") {
        sim.partition(own, other);
        CHECK(sim.run_until([&] { return sim.sees(own[0], own[2], Status::Alive); }, 5s));
    }
}

TEST_CASE("JoinGuard: a host that is rebuilt elsewhere at once fails in its former cluster") {
    Sim sim{GENERATE(from_range(seeds(3))), with_and_without_key()};
    const Hosts own = start_group(sim, 3);
    const Hosts other = start_group(sim, 2);
    sim.run_for(1min);
    sim.kill(own[2]);
    sim.set_seeds(own[2], {other[0]});
    sim.boot(own[2]);
    CHECK(sim.run_until([&] { return sim.sees(own[0], own[2], Status::Failed); }, 5min));
    sim.run_for(20min);
    CHECK(sim.sees(own[0], own[2], Status::Failed));
    check_apart(sim, own[0], other[1]);
}

TEST_CASE("JoinGuard: a rebuilt seed is found, under its own name or a new one") {
    Sim sim{GENERATE(from_range(seeds(3))), with_and_without_key()};
    const Hosts group = start_group(sim, 3);
    const bool keeps_name = GENERATE(false, true);
    GENERATE(false, true) ? leave_and_exit(sim, group[0]) : sim.kill(group[0]);
    sim.run_for(2min);
    const HostId rebuilt = keeps_name ? group[0] : sim.add();
    if (!keeps_name)
        sim.move_to_address_of(rebuilt, group[0]);
    sim.partition({group[1], group[2]}, {rebuilt});
    sim.boot(rebuilt);
    if (keeps_name)  // a new host gets there first
        start_group(sim, 1, rebuilt);
    sim.heal();
    CHECK(sim.run_until([&] { return sim.all_see(group[1], Status::Alive); }, repair));
}

}  // namespace
}  // namespace muster::sim
