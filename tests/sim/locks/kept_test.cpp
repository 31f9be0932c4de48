// Kept holds, as a rolling reboot uses them.
#include "tests/sim/locks/cluster.h"

namespace muster::sim {
namespace {

using locks::State;

TEST_CASE("Kept holds: a hold outlasts its host, any TTL and a restart of all voters") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    const locks::Holder::Options options{.name = "x", .limit = 2, .ttl_ms = 4000, .keep = true};
    c.hold(3, options);
    c.hold(4, options);
    c.sim.kill(3);
    const LockClient& third = c.queue(5, options);
    for (HostId voter = 0; voter < 3; ++voter) {
        c.sim.crash(voter);
        c.sim.boot(voter);
    }
    c.sim.run_for(20s);
    CHECK(third.phase() == LockPhase::Acquiring);

    c.sim.boot(3);
    c.sim.run_for(1s);
    CHECK(c.unkeep(3, "x", 3).state == State::Released);
    c.await([&] { return third.phase() == LockPhase::Kept; }, 1s);
    CHECK(third.holder().slot() == 0);
}

TEST_CASE("Kept holds: another member can end one, and ending none succeeds") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    const LockClient& a = c.hold(3, {.name = "x", .keep = true});
    c.sim.kill(3);
    const locks::Reply none = c.unkeep(4, "x", 4);
    CHECK(none.state == State::Released);
    CHECK(none.token == 0);
    CHECK(c.unkeep(4, "x", 3).token == a.holder().token());
    c.hold(4, {.name = "x"});
}

TEST_CASE("Kept holds: keeping again takes the hold over, and a late unkeep does not end it") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    const LockClient& first = c.hold(3, {.name = "x", .limit = 2, .keep = true});
    c.withhold<locks::Unkeep>([](const locks::Unkeep& request) { return request.token != 0; });
    CHECK(c.unkeep(3, "x", 3).state == State::Unavailable);
    c.pass_all();

    const LockClient& second = c.hold(3, {.name = "x", .limit = 2, .keep = true});
    CHECK(second.holder().slot() == first.holder().slot());
    CHECK(second.holder().token() > first.holder().token());
    c.deliver_withheld();
    c.sim.run_for(1s);
    CHECK(c.extension(c.leader()).kept.size() == 1);
}

TEST_CASE("Kept holds: a late keep does not bring an ended hold back") {
    LockCluster c(GENERATE(from_range(seeds(1))));
    c.set_mirrors(GENERATE(false, true));
    c.withhold<locks::Keep>([](const locks::Keep& request) { return request.hold.token != 0; });
    const LockClient& a = c.clients.acquire(3, {.name = "x", .keep = true});
    c.await([&] { return !c.withheld.empty(); }, 2s);
    c.pass_all();
    c.await([&] { return a.phase() == LockPhase::Kept; }, 2s);
    REQUIRE(c.unkeep(3, "x", 3).state == State::Released);
    const bool fails_over = GENERATE(false, true);
    if (fails_over)
        c.fail_over();
    REQUIRE(c.ask(3, locks::List{}).state == State::Listed);  // the leader serves
    c.deliver_withheld(c.leader());
    c.sim.run_for(11s);
    CHECK(c.extension(c.leader()).kept.empty());
}

TEST_CASE("Kept holds: a keep succeeds whenever the leader dies during it") {
    const Duration delay = 1ms * GENERATE(1, 4, 8, 12, 16);
    LockCluster c(GENERATE(from_range(seeds(1))));
    const LockClient& a = c.clients.acquire(3, {.name = "x", .ttl_ms = 4000, .keep = true});
    c.sim.run_for(delay);
    c.fail_over();
    c.await([&] { return a.phase() == LockPhase::Kept; }, 6s);
    CHECK(c.extension(c.leader()).kept.size() == 1);
}

TEST_CASE("Kept holds: a keep succeeds although its hold is taken over before it is confirmed") {
    LockCluster c(GENERATE(from_range(seeds(2))));
    const HostId member = 3;
    c.withhold<locks::Response>([](const auto& response) { return response.state == State::Kept; });
    const LockClient& first = c.clients.acquire(member, {.name = "x", .keep = true});
    c.await([&] { return !c.extension(c.leader()).kept.empty(); }, 2s);
    c.withhold<locks::Keep>([](const locks::Keep& request) { return request.hold.token != 0; });
    const LockClient& second = c.hold(member, {.name = "x", .keep = true});
    REQUIRE(first.phase() == LockPhase::Acquiring);
    if (GENERATE(false, true))
        c.fail_over();
    c.pass_all();

    c.await([&] { return first.phase() != LockPhase::Acquiring; }, 5s);
    CHECK(first.phase() == LockPhase::Kept);
    CHECK(first.holder().token() > second.holder().token());
    CHECK(c.extension(c.leader()).kept.size() == 1);
}

TEST_CASE("Kept holds: concurrent takeovers each get their own token") {
    LockCluster c(GENERATE(from_range(seeds(2))));
    std::set<locks::Token> tokens{c.hold(3, {.name = "x", .keep = true}).holder().token()};
    std::vector<locks::Keep> requests(5);
    for (locks::Keep& request : requests)
        request = {{.name = "x", .id = c.clients.next_id()}};
    std::map<locks::Id, locks::Token> granted;
    for (const locks::Keep& request : requests) {
        c.agents.call(3, request, {}, [&granted, id = request.hold.id](const auto& reply) {
            granted[id] = reply.value().state == State::Kept ? reply->token : 0;
        });
    }
    c.await([&] { return granted.size() == requests.size(); }, 2s);
    for (const locks::Keep& request : requests) {
        CHECK(granted[request.hold.id] > *tokens.begin());
        CHECK(tokens.insert(granted[request.hold.id]).second);
        CHECK(c.ask(3, request).token == granted[request.hold.id]);  // as if the reply was lost
    }
}

}  // namespace
}  // namespace muster::sim
