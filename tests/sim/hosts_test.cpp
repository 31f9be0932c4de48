// Invitations and evictions among whole nodes (docs/internals/hosts.md, "Schedules").
#include <algorithm>

#include "agent/core/cluster/wire/query_messages.h"
#include "agent/features/hosts/driver/host_driver.h"
#include "swim/wire/codec.h"
#include "tests/sim/voters.h"
#include "tests/support/keys.h"

namespace muster::sim {
namespace {

Options enrolled_options() {
    Options options = musterds();
    options.disks = true;
    options.node.cluster.rejoin_after_leave = true;
    return options;
}

// Plays the operator. The gossip keys are filled with 'a', 'b' and so on.
class Operator {
public:
    Operator(Sim& sim, std::size_t count, std::size_t voters = 0) : sim_(sim), voters_(voters) {
        const HostId first = add_host();
        sim.config(first).identity = identity(first, 1, {});
        sim.config(first).host_list = *hosts::seal_list(
            {.key = next_key(), .list_key = next_list_key(), .counters = {{sim.name(first), 1}}},
            admin_key_);
        sim.boot(first);
        while (sim.size() < count) {
            invite(first, add_host());
            sim.run_for(200ms);
        }
        sim.settle(repair);
        sim.run_for(3s);
    }

    HostId add_host() {
        const HostId host = sim_.add();
        sim_.config(host).election->config.candidate = host < voters_;
        sim_.config(host).election->config.expect =
            static_cast<std::uint8_t>(host < voters_ ? voters_ : 0);
        return host;
    }
    void invite(HostId via, HostId host) {
        const hosts::Contents contents =
            hosts::with_host(driver(via).list()->contents, sim_.name(host), next_list_key());
        REQUIRE(sim_.publish_host_list(via, *hosts::seal_list(contents, admin_key_)));
        sim_.config(host).identity =
            identity(host, contents.counter(sim_.name(host)), {sim_.endpoint(via)});
        sim_.set_seeds(host, {via});
        sim_.restart(host);
    }
    // Starts an eviction or, without a host, a rotation. The evicted agent keeps running, as a
    // compromised one would.
    void change_key(HostId via, std::optional<HostId> evicted = {}) {
        if (evicted)
            sim_.ignore_eviction(*evicted);
        sim_.refresh_hosts(via);
        sim_.run_for(1500ms);
        std::vector<hosts::List> lists{*driver(via).list()};
        for (const Bytes& sealed : driver(via).reports().diverging_lists())
            lists.push_back(*hosts::open_list(sealed, sim_.config(via).identity->host_key));
        const hosts::Contents contents = hosts::with_new_key(
            lists, evicted ? sim_.name(*evicted) : "", next_key(), next_list_key());
        REQUIRE(sim_.publish_host_list(via, *hosts::seal_list(contents, admin_key_)));
    }

    const HostDriver& driver(HostId host) const { return sim_.node(host).feature<HostDriver>(); }
    std::string keys(HostId host) const {
        std::string letters;
        for (const swim::Cipher& cipher : sim_.host(host).seal.ciphers())
            letters += cipher.key().bytes().front();
        return letters;
    }
    bool all_have(const Hosts& hosts, const std::string& letters) const {
        return std::ranges::all_of(hosts, [&](HostId host) { return keys(host) == letters; });
    }
    bool all_alive(const Hosts& hosts) const {
        return std::ranges::all_of(hosts, [&](HostId a) {
            return std::ranges::all_of(hosts,
                                       [&](HostId b) { return sim_.sees(a, b, Status::Alive); });
        });
    }
    Hosts everyone() const {
        Hosts all;
        for (HostId host = 0; host < sim_.size(); ++host)
            all.push_back(host);
        return all;
    }

private:
    hosts::Identity identity(HostId host, std::uint64_t counter,
                             std::vector<Endpoint> seeds) const {
        return {sim_.name(host), hosts::derive_host_key(admin_key_, sim_.name(host), counter),
                std::move(seeds)};
    }
    swim::Key next_key() { return test::key_of(next_letter_++, swim::max_key_size); }
    swim::Key next_list_key() { return hosts::derive_host_key(admin_key_, "list", ++lists_); }

    Sim& sim_;
    const std::size_t voters_;
    const swim::Key admin_key_ = test::key_of('!', swim::max_key_size);
    char next_letter_ = 'a';
    std::uint64_t lists_ = 0;
};

TEST_CASE("Hosts: a host that is alone becomes ready only if it has ever reached its cluster") {
    Sim sim{GENERATE(from_range(seeds(2))), enrolled_options()};
    const bool has_reached = GENERATE(false, true);
    CAPTURE(has_reached);
    Operator admin(sim, 1);
    admin.invite(0, admin.add_host());
    if (has_reached)
        sim.run_for(30s);
    sim.kill(0);
    sim.run_for(1min);
    REQUIRE(admin.driver(1).list().has_value() == has_reached);
    if (has_reached)
        sim.force_leave(1, sim.name(0), /*prune=*/true);
    const auto is_ready = [&] { return has_view(sim.node(1).start_phase()); };
    for (const bool reboots : {false, false, true}) {
        sim.run_for(1min);
        reboots ? sim.crash(1) : sim.stop_for_restart(1);
        sim.boot(1);
        REQUIRE(sim.node(1).member_count() == 1);
        CHECK_FALSE(sim.run_until(is_ready, 9s));
        CHECK(sim.run_until(is_ready, has_reached ? 2s : 60s) == has_reached);
    }
}

TEST_CASE("Hosts: a sole survivor that has pruned the first host bootstraps once it evicts it") {
    Sim sim{GENERATE(from_range(seeds(2))), enrolled_options()};
    Operator admin(sim, 2);
    sim.kill(0);
    sim.run_for(1min);
    sim.force_leave(1, sim.name(0), /*prune=*/true);
    sim.run_for(1min);
    sim.config(1).election->config.candidate = true;
    sim.config(1).election->config.expect = 1;
    sim.set_seeds(1, {});  // only its identity has a seed
    sim.restart(1);
    const auto leader = [&] { return sim.node(1).leader(sim.now()); };
    CHECK_FALSE(sim.run_until([&] { return leader().self; }, 1min));
    CHECK(leader().reason.contains("evict the hosts that are gone"));
    admin.change_key(1, 0);
    CHECK(sim.run_until([&] { return leader().self; }, 1min));
}

// Counts the datagrams between `hosts` that their receiver has no key for.
void count_unreadable(Sim& sim, const Hosts& hosts, std::size_t& count) {
    sim.tap([&sim, hosts, &count](const SentDatagram& sent) {
        if (!sent.to || !std::ranges::contains(hosts, sent.from) ||
            !std::ranges::contains(hosts, *sent.to) || !sim.running(*sent.to)) {
            return;
        }
        const auto ciphers = sim.host(*sent.to).seal.ciphers();
        const swim::Key& key = sim.host(sent.from).seal.ciphers().front().key();
        count += one_if(std::ranges::none_of(
            ciphers, [&](const swim::Cipher& each) { return each.key() == key; }));
    });
}

TEST_CASE("Hosts: an invited host joins without sending a packet that cannot be decrypted") {
    Sim sim{GENERATE(from_range(seeds(3))), enrolled_options()};
    const Operator admin(sim, 5);
    for (const HostId host : admin.everyone()) {
        CHECK(admin.keys(host) == "a");
        CHECK(admin.driver(host).list()->digest == admin.driver(0).list()->digest);
        CHECK(sim.node(host)
                  .stats()
                  .rejected[static_cast<std::size_t>(swim::RejectReason::Decrypt)] == 0);
    }
}

TEST_CASE("Hosts: an eviction from busy members costs no packet, member or lease (H1)") {
    const std::size_t size = GENERATE(3U, 50U);
    Sim sim{GENERATE(from_range(seeds(2))), enrolled_options()};
    Operator admin(sim, size, 3);
    const auto leads = [&](HostId host) { return sim.leader(host).self; };
    REQUIRE(sim.run_until([&] { return leads(0) || leads(1) || leads(2); }, 60s));
    const HostId leader = leads(0) ? 0 : leads(1) ? 1 : 2;
    const HostId evicted = leader == 2 ? 1 : 2;
    const Hosts rest = but(admin.everyone(), evicted);
    sim.run_for(10s);
    sim.set_loss(0.01);
    for (const HostId host : rest)
        if (host > 2)
            sim.set_disk(host, {.delay_mean = 20s});
    std::size_t unreadable = 0;
    count_unreadable(sim, rest, unreadable);
    admin.change_key(0, evicted);
    for (int step = 0; step < 100; ++step) {
        sim.user_event(rest[static_cast<std::size_t>(step) % rest.size()], "busy", "");
        REQUIRE_FALSE(sim.run_until([&] { return !leads(leader); }, 100ms));
        if (step == 70)
            CHECK(admin.all_have(rest, "b"));
    }
    sim.run_for(1min);
    CHECK(unreadable == 0);
    for (const HostId host : rest) {
        CHECK(sim.sees(host, evicted, Status::None));
        for (const HostId other : rest)
            CHECK(sim.first(host, other, Status::Failed) == never);
    }
    CHECK(admin.driver(evicted).unlisted_at().has_value());
}

TEST_CASE("Hosts: an evicted member learns no key and has no effect afterwards (H2)") {
    Sim sim{GENERATE(from_range(seeds(3))), enrolled_options()};
    Operator admin(sim, 4);
    const HostId intruder = 3;
    const Hosts rest{0, 1, 2};
    swim::Seal stolen;
    stolen.set_keys(*swim::read_keyring(test::key_of('a', swim::max_key_size).base64()));
    const auto send = [&](HostId to, const Bytes& payload) {
        Bytes packet;
        Bytes datagram;
        swim::encode(swim::User{payload}, packet);
        stolen.seal_packet(packet, {}, datagram);
        sim.arrive(to, sim.endpoint(intruder), datagram);
    };
    std::size_t relayed_under_new_key = 0;
    std::size_t relayed = 0;
    sim.tap([&](const SentDatagram& sent) {
        const bool is_relayed = sent.packet.contains("chosen text");
        relayed += one_if(is_relayed);
        relayed_under_new_key += one_if(is_relayed && admin.keys(sent.from).front() != 'a');
    });
    Bytes relay;
    cluster::encode(
        cluster::Relay{
            sim.endpoint(intruder).ip(), sim.endpoint(intruder).port(), {}, "chosen text"},
        relay);
    send(0, relay);
    REQUIRE(relayed == 1);

    admin.change_key(0, intruder);
    for (int step = 0; step < 48; ++step) {
        sim.change_keys(intruder, cluster::KeyAction::List, {});
        sim.change_keys(intruder, cluster::KeyAction::Install, Bytes(32, 'x'));
        send(static_cast<HostId>(step % 3), relay);
        sim.run_for(250ms);
    }
    sim.user_event(intruder, "late", "");
    sim.set_tags(intruder, {{"late", "1"}});
    sim.run_for(2min);
    CHECK(relayed_under_new_key == 0);
    REQUIRE_FALSE(sim.host(intruder).key_reports.empty());
    for (const cluster::KeyReport& report : sim.host(intruder).key_reports)
        CHECK(report.keys.empty());
    CHECK(admin.keys(intruder) == "a");
    CHECK(admin.all_have(rest, "b"));
    for (const HostId host : rest) {
        CHECK(sim.host(host).user_events.empty());
        CHECK(sim.sees(host, intruder, Status::None));
    }
}

TEST_CASE("Hosts: a member that missed an eviction never holds that key beside a newer one (H3)") {
    Sim sim{GENERATE(from_range(seeds(3))), enrolled_options()};
    Operator admin(sim, 5);
    const HostId absent = 3;
    const HostId evicted = 4;
    const bool restarts = GENERATE(false, true);
    restarts ? sim.kill(absent) : sim.pause(absent);
    admin.change_key(0, evicted);
    sim.run_for(1min);
    admin.change_key(0);
    sim.run_for(1s);
    restarts ? sim.boot(absent) : sim.resume(absent);
    const auto mixes_keys = [&] {
        return admin.keys(absent).size() > 1 && admin.keys(absent).contains('a');
    };
    CHECK_FALSE(sim.run_until(mixes_keys, 1min));
    CHECK(admin.all_have({0, 1, 2, absent}, "c"));
    CHECK(admin.all_alive({0, 1, 2, absent}));
    CHECK(sim.sees(absent, evicted, Status::None));
}

TEST_CASE("Hosts: news of an evicted member is ignored") {
    Sim sim{1, enrolled_options()};
    Operator admin(sim, 3);
    admin.change_key(0, 2);
    sim.run_for(10s);
    const std::size_t joins = sim.count(2, MemberEvent::Kind::Join);
    const auto versions = sim.node(0).member(sim.name(1))->versions.to_bytes();
    Bytes packet;
    swim::encode(swim::Alive{1000,
                             sim.name(2),
                             sim.endpoint(2).ip(),
                             sim.endpoint(2).port(),
                             {},
                             BytesView(versions.data(), versions.size())},
                 packet);
    sim.inject(0, sim.endpoint(1), packet);
    sim.run_for(1s);
    CHECK(sim.count(2, MemberEvent::Kind::Join) == joins);

    admin.invite(0, 2);
    CHECK(sim.run_until([&] { return admin.all_alive({0, 1, 2}); }, 30s));
}

TEST_CASE("Hosts: a key change ends or spreads later if the command's host crashes (H4)") {
    Sim sim{GENERATE(from_range(seeds(2))), enrolled_options()};
    Operator admin(sim, 6);
    const Duration crash_after = GENERATE(as<Duration>(), 0ms, 10ms, 3s, 6s);
    const Hosts reached = GENERATE(Hosts{}, Hosts{1}, Hosts{1, 2, 3, 4});
    const Hosts rest{1, 2, 3, 4};
    for (const HostId host : rest)
        if (!std::ranges::contains(reached, host))
            sim.block(0, host);
    std::size_t unreadable = 0;
    count_unreadable(sim, rest, unreadable);
    admin.change_key(0, 5);
    sim.run_for(crash_after);
    sim.crash(0);
    sim.heal();
    sim.run_for(20s);
    CHECK((admin.all_have(rest, "a") || admin.all_have(rest, "b")));
    CHECK(unreadable == 0);
    const bool has_survived = crash_after > 0ms || admin.all_have(rest, "b");
    sim.boot(0);
    sim.run_for(1min);
    CHECK(admin.all_have({0, 1, 2, 3, 4}, has_survived ? "b" : "a"));
    CHECK(admin.all_alive({0, 1, 2, 3, 4}));
    for (const HostId host : rest)
        CHECK(sim.first(host, host % 4 + 1, Status::Failed) == never);
}

TEST_CASE("Hosts: two evictions across a partition both hold after one rotation (H5)") {
    Sim sim{GENERATE(from_range(seeds(3))), enrolled_options()};
    Operator admin(sim, 6);
    sim.partition({0, 1, 4}, {2, 3, 5});
    admin.change_key(0, 4);
    admin.change_key(2, 5);
    sim.run_for(1min);
    sim.heal();
    sim.run_for(30s);
    CHECK(admin.all_have({0, 1}, "b"));
    CHECK(admin.all_have({2, 3}, "c"));
    CHECK(admin.driver(1).state(sim.local_time(1), sim.name(2)) == hosts::HostState::Conflict);
    admin.change_key(GENERATE(1U, 3U));
    sim.run_for(30s);
    CHECK(admin.all_have({0, 1, 2, 3}, "d"));
    CHECK(admin.all_alive({0, 1, 2, 3}));
    for (const HostId host : {0U, 1U, 2U, 3U})
        CHECK((sim.sees(host, 4, Status::None) && sim.sees(host, 5, Status::None)));
}

TEST_CASE("Hosts: a restart or an invitation during a countdown costs no packet") {
    Sim sim{GENERATE(from_range(seeds(3))), enrolled_options()};
    Operator admin(sim, 4);
    admin.change_key(0);
    sim.run_for(GENERATE(as<Duration>(), 1s, 5500ms));
    sim.stop_for_restart(1);
    sim.boot(1);
    admin.invite(2, admin.add_host());
    sim.run_for(100ms);
    std::size_t unreadable = 0;
    count_unreadable(sim, admin.everyone(), unreadable);
    sim.run_for(30s);
    CHECK(unreadable == 0);
    CHECK(sim.count(Status::Failed) == 0);
    CHECK(admin.all_have(admin.everyone(), "b"));
    CHECK(admin.all_alive(admin.everyone()));
}

TEST_CASE("Hosts: a host that missed three key changes is a member again within 5 s") {
    Sim sim{GENERATE(from_range(seeds(3))), enrolled_options()};
    Operator admin(sim, 4);
    const bool restarts = GENERATE(false, true);
    restarts ? sim.kill(3) : sim.cut_off(3);
    for (int change = 0; change < 3; ++change) {
        admin.change_key(0);
        sim.run_for(20s);
    }
    restarts ? sim.boot(3) : sim.heal();
    CHECK(sim.run_until([&] { return admin.all_alive(admin.everyone()); }, 5s));
}

TEST_CASE("Hosts: a host that starts after a key change sends nothing under the old key") {
    Sim sim{GENERATE(from_range(seeds(3))), enrolled_options()};
    Operator admin(sim, 4);
    sim.kill(3);
    admin.change_key(0);
    sim.run_for(2min);
    sim.boot(3);
    sim.run_for(10s);
    CHECK(admin.all_alive(admin.everyone()));
    for (const HostId host : {0U, 1U, 2U}) {
        const auto& rejected = sim.node(host).stats().rejected;
        CHECK(rejected[static_cast<std::size_t>(swim::RejectReason::Decrypt)] == 0);
    }
}

TEST_CASE("Hosts: a rebuilt first host, which has no seeds and no list, is found") {
    Sim sim{GENERATE(from_range(seeds(3))), enrolled_options()};
    Operator admin(sim, 3);
    sim.kill(0);
    admin.change_key(1);
    sim.run_for(1min);
    sim.copy_disk(sim.add(), 0);
    sim.config(0).host_list.clear();
    sim.boot(0);
    CHECK(sim.run_until([&] { return admin.all_alive({0, 1, 2}); }, 10s));
}

TEST_CASE("Hosts: a host without a list refuses one whose key it knows to be outdated") {
    Sim sim{GENERATE(from_range(seeds(2))), enrolled_options()};
    Operator admin(sim, 3);
    sim.kill(0);
    admin.change_key(1, /*evicted=*/0);
    sim.run_for(1min);
    sim.kill(1);
    sim.kill(2);
    sim.config(1).host_list.clear();
    sim.config(1).min_key_changes = 1;
    sim.boot(0);
    sim.boot(1);
    sim.run_for(2min);
    CHECK_FALSE(admin.driver(1).list());
    sim.boot(2);
    REQUIRE(sim.run_until([&] { return admin.all_alive({1, 2}); }, 60s));
    CHECK(admin.driver(1).list()->contents.is_evicted(sim.name(0)));
}

}  // namespace
}  // namespace muster::sim
