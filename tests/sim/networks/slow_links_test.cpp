// One scenario for each rule about slow and cut links.
#include "agent/core/election/election.h"
#include "tests/sim/networks/site.h"
#include "tests/sim/settings.h"

namespace muster::sim {
namespace {

using Names = std::vector<Bytes>;

TEST_CASE("Slow links: a host with a full uplink stays a member and keeps its lock") {
    const std::size_t size = GENERATE(2U, 5U, 10U);
    Site site(GENERATE(from_range(seeds(2))), size, size == 2 ? 1 : 3);
    const auto slow = static_cast<HostId>(size - 1);
    const LockClient& holder = site.hold(slow, "backup");
    for (int period = 0; period < 7; ++period) {
        site.set_uplink(slow, 0s);
        site.sim.run_for(10s);
        site.set_uplink(slow, 1500ms);
        site.sim.run_for(15s);
    }
    CAPTURE(size);
    CHECK(site.sim.count(Status::Failed) == 0);
    CHECK(holder.holds());
    CHECK(site.paths(0).slow == Names{site.sim.name(slow)});
    CHECK(site.paths(0).cut.empty());
    site.hold(slow, "another");

    site.set_uplink(slow, 0s);
    site.sim.run_for(70s);
    CHECK(site.paths(0).slow.empty());
}

TEST_CASE("Slow links: a host that stays slow is not suspected, and can restart") {
    Site site(GENERATE(from_range(seeds(2))), GENERATE(2U, 4U), 0);
    site.set_uplink(1, 1500ms);
    site.sim.run_for(1min);
    const std::size_t suspicions = site.sim.count(1, MemberEvent::Kind::Suspect);
    site.sim.run_for(1min);
    CHECK(site.sim.count(1, MemberEvent::Kind::Suspect) == suspicions);
    site.sim.stop_for_restart(1);
    site.sim.run_for(1s);
    site.sim.boot(1);
    site.sim.run_for(30s);
    CHECK(site.sim.count(1, Status::Failed) == 0);
}

TEST_CASE("Slow links: at most one failover in five needs a second election") {
    const std::size_t voters = GENERATE(3U, 5U);
    Site site(GENERATE(from_range(seeds(1))), voters, voters);
    site.set_round_trips(300ms);
    std::size_t repeated = 0;
    for (int failover = 0; failover < 30; ++failover) {
        site.sim.run_for(8s);
        const HostId old = site.leader();
        const election::Term term = site.sim.node(old).election()->lease_term();
        site.sim.kill(old);
        repeated += one_if(site.sim.node(site.leader()).election()->lease_term() > term + 1);
        site.sim.boot(old);
    }
    CHECK(repeated <= 6);
}

TEST_CASE("Slow links: a distant member finds the leader, which can lengthen its lease") {
    Site site(1, 4, 3);
    site.set_round_trips(600ms);
    site.sim.run_for(30s);
    bool is_answered = false;
    site.sim.watch(
        [&](HostId, const Effects& effects) { is_answered |= !effects.leader_replies.empty(); });
    site.sim.leader_request(3, election::QueryLeader{});
    REQUIRE(site.sim.run_until([&] { return is_answered; }, 5s));
    CHECK(site.sim.leader(3).leader == site.sim.name(site.leader()));

    election::ChangeVoters change;
    change.action = election::ChangeVoters::Action::Lease;
    change.lease_ms = 5000;
    site.sim.leader_request(site.leader(), change);
    site.sim.run_for(5s);
    CHECK(site.sim.leader(site.leader()).lease_ms > 3000);
}

TEST_CASE("Slow links: a preferred voter leads if it is distant, but not if it is too slow") {
    Site site(1, 3, 3);
    site.set_round_trips(250ms);
    const HostId preferred = (site.leader() + 1) % 3;
    site.sim.config(preferred).election->config.priority = 200;
    site.sim.restart(preferred);
    CHECK(site.sim.run_until([&] { return site.agents.leader() == preferred; }, 2min));

    site.set_uplink(preferred, 1400ms);
    site.sim.run_for(20s);
    const election::Term term = site.sim.node(site.leader()).election()->lease_term();
    site.sim.run_for(3min);
    CHECK(site.sim.node(site.leader()).election()->lease_term() == term);
}

TEST_CASE("Slow links: one pause delays the detection of a crash by less than a second") {
    const std::size_t size = GENERATE(2U, 3U, 5U);
    const auto mean_detection = [size](Duration pause) {
        constexpr unsigned trials = 10;
        Duration sum{};
        for (unsigned seed = 1; seed <= trials; ++seed) {
            Site site(seed, size, 0);
            site.sim.run_for(seed * 100ms);
            for (HostId host = 1; host < size; ++host)
                site.sim.pause(host);
            site.sim.run_for(pause);
            for (HostId host = 1; host < size; ++host)
                site.sim.resume(host);
            site.sim.kill(0);
            const TimePoint killed = site.sim.now();
            REQUIRE(site.sim.run_until([&] { return site.sim.sees(1, 0, Status::Failed); }, 1min));
            sum += site.sim.now() - killed;
        }
        return sum / trials / 1ms;
    };
    CAPTURE(size);
    CHECK(mean_detection(2s) < mean_detection(0s) + 1000);
}

TEST_CASE("Cut links: both ends name each other, and a voter names the leader") {
    Site site(GENERATE(from_range(seeds(2))), GENERATE(3U, 10U), 3);
    const HostId leader = site.leader();
    const HostId voter = (leader + 1) % 3;
    site.cut(leader, voter);
    site.sim.run_for(80s);
    CHECK(site.paths(voter).cut == Names{site.sim.name(leader)});
    CHECK(site.paths(leader).cut == Names{site.sim.name(voter)});
    CHECK(site.paths((leader + 2) % 3).cut.empty());
    CHECK_THAT(site.sim.leader(voter).reason,
               Catch::Contains("cannot reach the leader " + site.sim.name(leader)));
    site.sim.heal();
    site.sim.run_for(20s);
    CHECK(site.paths(voter).cut.empty());
    CHECK(site.sim.node(voter).unconfirmed_members().empty());
}

TEST_CASE("Cut links: member data and settings go around the cut") {
    Site site(1, 3, 0);
    site.cut(0, 2);
    REQUIRE(site.sim.set_data(2, {{"k", "v"}}));
    Settings settings(site.sim);
    REQUIRE(settings.write(2, "release", "v1"));
    site.sim.run_for(4s);
    CHECK(settings.get(0, "release") == "v1");
    const data::Document* copy = site.sim.node(0).member(site.sim.name(2))->data;
    REQUIRE(copy != nullptr);
    CHECK(data::decode_values(copy->values.bytes())->values["k"] == "v");
}

TEST_CASE("Cut links: neither half of an even split is connected") {
    Site site(1, 4, 0);
    site.sim.partition({0, 1}, {2, 3});
    site.sim.run_for(1min);
    for (HostId host = 0; host < 4; ++host)
        CHECK(site.sim.node(host).connectivity() == swim::Connectivity::Minority);
}

}  // namespace
}  // namespace muster::sim
