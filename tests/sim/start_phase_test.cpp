// What a node serves after its start (docs/internals/start.md).
#include "agent/core/ring/rings.h"
#include "agent/features/kv/driver/kv_driver.h"
#include "swim/base/startup.h"
#include "tests/sim/voters.h"
#include "tests/support/keys.h"

namespace muster::sim {
namespace {

// Lists what host 0 serves.
std::string served_by_first(Sim& sim) {
    const Node& node = sim.node(0);
    std::string served;
    served += has_view(node.start_phase()) ? " ready" : "";
    served += node.serves_view() ? " view" : "";
    served += node.feature<KvDriver>().accepts_writes() ? " writes" : "";
    served += node.feature<KvDriver>().is_ready() ? " reads" : "";
    return served.empty() ? "" : served.substr(1);
}

TEST_CASE("StartPhase: each situation serves what the manual says") {
    const std::string all = "ready view writes reads";
    Options options = musterds();
    options.disks = true;
    Sim sim{GENERATE(from_range(seeds(2))), options};
    const Hosts hosts{sim.add(), sim.add(), sim.add()};
    const auto start = [&](const Hosts& started, const Hosts& join) {
        for (const HostId host : started) {
            sim.set_seeds(host, join);
            sim.boot(host);
        }
    };
    const auto has_ring = [&] {
        return !sim.node(0).rings().find("default")->in_use()->members().empty();
    };
    const auto check = [&](const std::string& at_first, const std::string& later,
                           StartPhase phase) {
        sim.run_for(2s);
        CHECK(served_by_first(sim) == at_first);
        CHECK(has_ring() == has_view(sim.node(0).start_phase()));
        sim.run_for(startup_period);
        CHECK(has_ring() == has_view(phase));
        CHECK(sim.leader(0).self == has_view(phase));
        CHECK(served_by_first(sim) == later);
        sim.run_for(1min);
        CHECK(served_by_first(sim) == later);
        CHECK(sim.node(0).start_phase() == phase);
    };
    const auto reboot_alone = [&] {
        sim.run_for(1min);
        sim.kill(1);
        sim.restart(0);
    };
    SECTION("new, without other seeds") {
        start({0}, GENERATE(Hosts{}, Hosts{0}));
        check("ready view writes", all, StartPhase::NewCluster);
    }
    SECTION("new, with its seed down, also after a restart") {
        start({0}, {1});
        check("", "", StartPhase::Unanswered);
        sim.restart(0);
        check("", "", StartPhase::Unanswered);
    }
    SECTION("invited, without seeds and without a host list") {
        sim.config(0).identity = hosts::Identity{"n0", test::key_of('h', swim::max_key_size)};
        start({0}, {});
        check("", "", StartPhase::Unanswered);
    }
    SECTION("new, with two of three seeds up, and then rebooted alone") {
        start({0, 1}, hosts);
        check("ready view writes", "ready view writes", StartPhase::Joined);
        reboot_alone();
        check("", "ready view writes", StartPhase::AloneAfterRestart);
    }
    SECTION("rebooted alone, with seeds") {
        start({0, 1}, {0, 1});
        reboot_alone();
        check("", all, StartPhase::AloneAfterRestart);
    }
    SECTION("rebooted alone, without other seeds") {
        start({0, 1}, {0});
        reboot_alone();
        check("", all, StartPhase::AloneAfterRestart);
    }
    SECTION("started alone after a graceful leave, without seeds") {
        start({0}, {});
        start({1}, {0});
        sim.run_for(1min);
        sim.leave(0);
        REQUIRE(sim.run_until([&] { return !sim.running(0); }, 1min));
        sim.kill(1);
        sim.boot(0);
        check("", all, StartPhase::AloneAfterRestart);
    }
    SECTION("the survivor of two") {
        start({0, 1}, {0, 1});
        sim.run_for(1min);
        GENERATE(false, true) ? sim.kill(1) : static_cast<void>(sim.leave(1));
        check(all, all, StartPhase::Joined);
    }
}

Options with_disks() {
    Options options = musterds();
    options.disks = true;
    return options;
}

// Starts two hosts that have these seeds.
void form_pair(Sim& sim, const Hosts& join) {
    for (const HostId host : {sim.add(), sim.add()}) {
        sim.set_seeds(host, join);
        sim.boot(host);
    }
    sim.run_for(30s);
    REQUIRE(sim.converged());
}

// Returns how long host 0 still takes to become ready, in whole seconds. Checks that it owns no
// key until then.
std::int64_t seconds_until_ready(Sim& sim) {
    const TimePoint begin = sim.now();
    const auto is_ready = [&] { return has_view(sim.node(0).start_phase()); };
    const auto owns_keys = [&] {
        return !sim.node(0).rings().find("default")->in_use()->members().empty();
    };
    REQUIRE(sim.run_until([&] { return is_ready() || owns_keys(); }, 1min));
    CHECK(is_ready());
    return (sim.now() - begin) / 1s;
}

void shut_down(Sim& sim, HostId host) {
    sim.leave(host);
    REQUIRE(sim.run_until([&] { return !sim.running(host); }, 1min));
}

// Ends the run of host 0 in this way, and starts the next one.
void start_again(Sim& sim, const std::string& how) {
    if (how == "shutdown")
        shut_down(sim, 0);
    else if (how == "reset")
        sim.crash(0);
    else if (how == "restart")
        sim.stop_for_restart(0);
    else
        sim.kill(0);
    sim.boot(0);
}

TEST_CASE("StartPhase: the last host waits after a boot, but not after a restart of its agent") {
    Sim sim{GENERATE(from_range(seeds(2))), with_disks()};
    const std::string how = GENERATE("shutdown", "reset", "restart", "kill");
    const bool has_peer_left = GENERATE(false, true);
    CAPTURE(how, has_peer_left);
    form_pair(sim, {0});
    has_peer_left ? shut_down(sim, 1) : sim.kill(1);
    sim.run_for(1min);
    // This makes the peer's status durable. A reset could otherwise lose it, and wait for that.
    start_again(sim, "restart");
    sim.run_for(1min);
    start_again(sim, how);
    CHECK(seconds_until_ready(sim) == (how == "shutdown" || how == "reset" ? 10 : 0));
    // It has now seen for itself that it is alone.
    sim.run_for(5s);
    start_again(sim, "kill");
    CHECK(seconds_until_ready(sim) == 0);
}

TEST_CASE("StartPhase: only the last host to stop concludes alone that there are no settings") {
    Sim sim{GENERATE(from_range(seeds(2))), with_disks()};
    const bool was_last = GENERATE(false, true);
    sim.boot(sim.add());
    sim.set_seeds(sim.add(), {0});
    sim.boot(1);
    REQUIRE(sim.run_until([&] { return sim.converged(); }, 5s));
    if (was_last)
        sim.leave(1);
    sim.run_for(3s);
    REQUIRE(served_by_first(sim) == "ready view writes");
    shut_down(sim, 0);
    if (sim.running(1))
        sim.kill(1);
    sim.boot(0);
    CHECK(seconds_until_ready(sim) == 10);
    sim.run_for(1min);
    CHECK(served_by_first(sim) == (was_last ? "ready view writes reads" : "ready view writes"));
}

TEST_CASE("StartPhase: a restart during the wait does not shorten it") {
    Sim sim{GENERATE(from_range(seeds(2))), with_disks()};
    const std::string how = GENERATE("restart", "kill");
    const bool was_last = GENERATE(false, true);
    CAPTURE(how, was_last);
    form_pair(sim, {0});
    sim.kill(1);
    sim.run_for(was_last ? 1min : 0min);
    start_again(sim, "shutdown");
    for (int i = 0; i < 3; ++i) {
        sim.run_for(6s);
        start_again(sim, how);
    }
    CHECK(seconds_until_ready(sim) == 10);
}

TEST_CASE("StartPhase: a first host without seeds waits once after each boot without its peer") {
    Sim sim{GENERATE(from_range(seeds(2))), with_disks()};
    const std::string how = GENERATE("restart", "kill");
    const std::string peer = GENERATE("left", "failed", "alive");
    CAPTURE(how, peer);
    sim.boot(sim.add());
    sim.set_seeds(sim.add(), {0});
    sim.boot(1);
    sim.run_for(30s);
    REQUIRE(sim.sees(0, 1, Status::Alive));
    if (peer != "alive")
        peer == "left" ? shut_down(sim, 1) : sim.kill(1);
    sim.run_for(1min);
    shut_down(sim, 0);
    if (peer == "alive")
        sim.kill(1);
    sim.boot(0);
    for (const char* boot : {"shutdown", "reset", "shutdown"}) {
        CAPTURE(boot);
        sim.run_for(6s);
        start_again(sim, how);
        CHECK(seconds_until_ready(sim) == 10);
        for (int i = 0; i < 2; ++i) {
            sim.run_for(5s);
            start_again(sim, how);
            CHECK(seconds_until_ready(sim) == 0);
            CHECK(sim.node(0).rejoin_skipped());
            CHECK(sim.node(0).leader(sim.now()).self);
        }
        sim.run_for(5s);
        start_again(sim, boot);
    }
    CHECK(seconds_until_ready(sim) == 10);
}

TEST_CASE("StartPhase: a host that has left and has new seeds becomes ready at each restart") {
    Sim sim{1, with_disks()};
    form_pair(sim, {0});
    shut_down(sim, 0);
    sim.kill(1);
    sim.set_seeds(0, {sim.add()});
    sim.boot(0);
    for (int i = 0; i < 2; ++i) {
        REQUIRE(sim.node(0).rejoin_skipped());
        CHECK(seconds_until_ready(sim) == 10);
        sim.run_for(5s);
        start_again(sim, "restart");
    }
}

TEST_CASE("StartPhase: a single host is ready at once, however it stopped") {
    Sim sim{1, with_disks()};
    sim.set_seeds(sim.add(), GENERATE(Hosts{}, Hosts{0}));
    sim.boot(0);
    sim.run_for(1min);
    start_again(sim, GENERATE("shutdown", "reset", "restart", "kill"));
    CHECK(seconds_until_ready(sim) == 0);
}

TEST_CASE("StartPhase: a first host without seeds becomes ready after its members have expired") {
    Sim sim{1, with_disks()};
    sim.start(2);
    shut_down(sim, 1);
    shut_down(sim, 0);
    sim.leap(0, 72h);
    sim.step_wall(0, 72h);
    sim.boot(0);
    REQUIRE(sim.node(0).member_count() == 1);
    CHECK(seconds_until_ready(sim) == 10);
}

TEST_CASE("StartPhase: a host that has forgotten its peers is not new") {
    Sim sim{1, with_disks()};
    form_pair(sim, {0, 1});
    shut_down(sim, 1);
    sim.force_leave(0, sim.name(1), /*prune=*/true);
    sim.run_for(1min);
    start_again(sim, "restart");  // this makes the prune durable
    sim.run_for(1min);
    start_again(sim, GENERATE("shutdown", "reset", "restart"));
    REQUIRE(sim.node(0).member_count() == 1);
    CHECK(seconds_until_ready(sim) == 10);
    CHECK(sim.leader(0).self);
}

TEST_CASE("StartPhase: a new host never names itself before it has met its cluster") {
    Sim sim{GENERATE(from_range(seeds(2))), with_disks()};
    const Hosts hosts{sim.add(), sim.add()};
    sim.set_seeds(0, {hosts[1]});
    sim.boot(0);
    CHECK_FALSE(sim.leader(0).leader);
    CHECK_FALSE(sim.run_until([&] { return sim.leader(0).leader.has_value(); }, 1min));
    sim.boot(1);
    REQUIRE(sim.run_until([&] { return has_view(sim.node(0).start_phase()); }, 1min));
    CHECK(sim.leader(0).self);
}

TEST_CASE("StartPhase: a start applies only what has changed in the configured tags") {
    Sim sim{1, with_disks()};
    sim.config(sim.add()).tags = {{"role", "primary"}, {"zone", "a"}, {"rack", "1"}};
    sim.boot(0);
    const cluster::Tags changed{{"role", "standby"}, {"rack", "1"}, {"build", "7"}};
    REQUIRE(sim.set_tags(0, changed));
    for (const char* how : {"restart", "shutdown", "kill"}) {
        sim.run_for(5s);
        start_again(sim, how);
        CHECK(sim.node(0).tags() == changed);
    }
    sim.config(0).tags = {{"role", "witness"}, {"zone", "b"}};
    start_again(sim, "restart");
    CHECK(sim.node(0).tags() == cluster::Tags{{"role", "witness"}, {"zone", "b"}, {"build", "7"}});
}

TEST_CASE("StartPhase: a join that reaches no member does not end the wait") {
    Sim sim{GENERATE(from_range(seeds(2))), with_disks()};
    form_pair(sim, GENERATE(Hosts{0}, Hosts{0, 1}));
    sim.kill(1);
    sim.restart(0);
    sim.run_for(1s);
    const RequestId request = sim.join(0, {GENERATE(0U, 1U)});
    sim.run_for(1s);
    REQUIRE(sim.outcome(request) != nullptr);
    CHECK(sim.outcome(request)->succeeded == 0);
    CHECK(seconds_until_ready(sim) == 8);
}

TEST_CASE("StartPhase: a new host that joins itself still waits for its seed") {
    Sim sim{1, with_disks()};
    const Hosts hosts{sim.add(), sim.add()};
    sim.set_seeds(0, {hosts[1]});
    sim.boot(0);
    sim.join(0, {0});
    CHECK_FALSE(sim.run_until([&] { return has_view(sim.node(0).start_phase()); }, 1min));
    sim.boot(1);
    CHECK(sim.run_until([&] { return sim.node(0).start_phase() == StartPhase::Joined; }, 1min));
}

}  // namespace
}  // namespace muster::sim
