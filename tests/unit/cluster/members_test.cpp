#include "agent/core/cluster/membership/members.h"

#include <catch2/catch.hpp>

#include "tests/unit/cluster/support.h"

using namespace muster;
using namespace muster::cluster;
using namespace muster::cluster::test;

using Kind = swim::WireEvent::Kind;

namespace {

constexpr Duration prune_delay = 6s;

struct Fixture {
    void join(TimePoint now, BytesView name) {
        members.joined(now, wire(Kind::Join, name), record(), nullptr, events);
    }
    void fail(TimePoint now, BytesView name) { members.left(now, wire(Kind::Leave, name), events); }
    Verdict intent(TimePoint now, BytesView name, Intent::Kind kind, LamportTime ltime,
                   bool prune = false) {
        return members.apply(now, name, {kind, ltime, prune}, prune_delay, events);
    }
    const Member& member(BytesView name) const { return *members.find(name); }

    Members members{65536};
    Members::Events events;
};

}  // namespace

TEST_CASE("Members: an event carries every detail of the change") {
    Fixture f;
    swim::WireEvent joined = wire(Kind::Join, "n");
    joined.incarnation = 7;
    joined.cause = {swim::CauseKind::PushPull, "m", {}};
    f.members.joined(at(1s), joined, record(3, "meta"), nullptr, f.events);
    REQUIRE(f.events.size() == 1);
    const MemberEvent& event = f.events[0];
    CHECK(event.kind == MemberEvent::Kind::Join);
    CHECK(event.index == 1);
    CHECK(event.name == "n");
    CHECK(event.endpoint == endpoint(3));
    CHECK(event.tags == "meta");
    CHECK(event.versions == swim::Versions{1, 5, 2, 2, 5, 5});
    CHECK(event.from == Status::None);
    CHECK(event.to == Status::Alive);
    CHECK(event.incarnation == 7);
    CHECK(event.cause.kind == swim::CauseKind::PushPull);
    CHECK(event.cause.by == "m");
    CHECK(f.member("n").since == at(1s));
}

TEST_CASE("Members: suspicion is a separate flag, cleared by a refutation or a failure") {
    Fixture f;
    f.join(at(0s), "n");
    f.members.suspected(wire(Kind::Suspect, "n"), f.events);
    CHECK(f.member("n").suspect);
    CHECK(f.member("n").status == Status::Alive);
    CHECK(f.member("n").since == at(0s));
    f.members.cleared(wire(Kind::Cleared, "n"), f.events);
    CHECK_FALSE(f.member("n").suspect);
    f.members.suspected(wire(Kind::Suspect, "n"), f.events);
    f.fail(at(9s), "n");
    CHECK_FALSE(f.member("n").suspect);
    CHECK(summarize(f.events) == Strings{"member-join:n:alive", "member-suspect:n:alive",
                                         "member-cleared:n:alive", "member-suspect:n:alive",
                                         "member-failed:n:failed"});
    f.members.suspected(wire(Kind::Suspect, "n"), f.events);
    CHECK_FALSE(f.member("n").suspect);
    CHECK(f.events.size() == 5);
    f.members.check();
}

TEST_CASE("Members: ignores SWIM events about unknown members") {
    Fixture f;
    f.fail(at(0s), "n");
    f.members.updated(wire(Kind::Update, "n"), record(), f.events);
    f.members.suspected(wire(Kind::Suspect, "n"), f.events);
    f.members.cleared(wire(Kind::Cleared, "n"), f.events);
    CHECK(f.events.empty());
    CHECK(f.members.index() == 0);
}

TEST_CASE("Members: an update changes the address and tags but not the status") {
    Fixture f;
    f.join(at(0s), "n");
    f.intent(at(1s), "n", Intent::Kind::Leave, 5);
    f.members.updated(wire(Kind::Update, "n"), record(9, "new"), f.events);
    CHECK(f.member("n").meta == "new");
    CHECK(f.member("n").endpoint == endpoint(9));
    CHECK(f.member("n").status == Status::Leaving);
    CHECK(f.member("n").status_ltime == 5);
    CHECK(f.member("n").since == at(1s));
}

TEST_CASE("Members: every change increments the index, even without an event") {
    Fixture f;
    f.join(at(0s), "n");
    CHECK(f.members.index() == 1);
    f.intent(at(0s), "n", Intent::Kind::Leave, 5);
    CHECK(f.members.index() == 2);
    CHECK(f.events.size() == 1);
    f.intent(at(0s), "n", Intent::Kind::Leave, 6);
    CHECK(f.members.index() == 2);
    f.intent(at(0s), "n", Intent::Kind::Join, 7);
    CHECK(f.members.index() == 3);
    f.fail(at(0s), "n");
    CHECK(f.events.back().index == 4);
}

TEST_CASE("Members: a refreshed incarnation is recorded without an event") {
    Fixture f;
    f.join(at(0s), "n");
    swim::WireEvent risen = wire(Kind::Refreshed, "n");
    risen.incarnation = 9;
    f.members.refreshed(risen);
    CHECK(f.member("n").incarnation == 9);
    CHECK(f.members.index() == 2);
    f.members.refreshed(risen);
    f.members.refreshed(wire(Kind::Refreshed, "stranger"));
    CHECK(f.members.index() == 2);
    CHECK(f.events.size() == 1);
}

TEST_CASE("Members: reaps only failed and left members, each after its own timeout") {
    Fixture f;
    for (const char* name : {"alive", "leaving", "left", "failed"})
        f.join(at(0s), name);
    f.intent(at(0s), "leaving", Intent::Kind::Leave, 5);
    f.intent(at(0s), "left", Intent::Kind::Leave, 5);
    f.fail(at(10s), "left");
    f.fail(at(10s), "failed");
    f.events.clear();

    f.members.reap(at(10s) + 2h, 2h, 3h, f.events);
    CHECK(f.events.empty());
    f.members.reap(at(10s) + 2h + 1ns, 2h, 3h, f.events);
    CHECK(summarize(f.events) == Strings{"member-reap:failed:failed"});
    CHECK(f.events[0].to == Status::None);
    CHECK(f.events[0].cause.kind == swim::CauseKind::Reaped);
    f.members.reap(at(10s) + 3h + 1ns, 2h, 3h, f.events);
    CHECK(summarize(f.events) == Strings{"member-reap:failed:failed", "member-reap:left:left"});
    f.members.reap(at(1000h), 2h, 3h, f.events);
    CHECK(f.members.table().size() == 2);
    f.members.check();
}

TEST_CASE("Members: after a forced leave, the reap timeout still runs from the failure") {
    Fixture f;
    f.join(at(0s), "n");
    f.fail(at(10s), "n");
    f.intent(at(1h), "n", Intent::Kind::Leave, 5);
    CHECK(f.member("n").status == Status::Left);
    CHECK(f.member("n").since == at(1h));
    f.members.reap(at(10s) + 24h + 1ns, 24h, 24h, f.events);
    CHECK(f.members.find("n") == nullptr);
}

TEST_CASE("Members: rejoining resets the reap timeout") {
    Fixture f;
    f.join(at(0s), "n");
    f.fail(at(10s), "n");
    f.join(at(20s), "n");
    f.members.reap(at(1000h), 24h, 24h, f.events);
    CHECK(f.member("n").status == Status::Alive);
    CHECK(f.member("n").since == at(20s));
    f.fail(at(1000h), "n");
    f.members.reap(at(1000h) + 24h, 24h, 24h, f.events);
    CHECK(f.members.find("n") != nullptr);
    f.members.check();
}

TEST_CASE("Members: pruning a leaving member is delayed, and cancelled if it rejoins") {
    Fixture f;
    f.join(at(0s), "n");
    f.intent(at(0s), "n", Intent::Kind::Leave, 5, /*prune=*/true);
    CHECK(f.members.next_prune() == at(6s));
    f.members.prune(at(6s) - 1ns, f.events);
    CHECK(f.member("n").status == Status::Leaving);

    SECTION("the member does not respond") {
        f.members.prune(at(6s), f.events);
        CHECK(summarize(f.events) == Strings{"member-join:n:alive", "member-reap:n:leaving"});
        CHECK(f.members.table().empty());
    }
    SECTION("the member refutes the leave") {
        f.intent(at(5s), "n", Intent::Kind::Join, 6);
        f.members.prune(at(24h), f.events);
        CHECK(f.member("n").status == Status::Alive);
    }
    SECTION("the member leaves before the prune") {
        f.fail(at(5s), "n");
        CHECK(f.member("n").status == Status::Left);
        f.members.prune(at(6s), f.events);
        CHECK(summarize(f.events) ==
              Strings{"member-join:n:alive", "member-leave:n:left", "member-reap:n:left"});
    }
    SECTION("the member leaves and rejoins before the prune") {
        f.fail(at(4s), "n");
        f.join(at(5s), "n");
        f.members.prune(at(24h), f.events);
        CHECK(f.member("n").status == Status::Alive);
    }
    f.members.check();
    CHECK(f.members.next_prune() == never);
}

TEST_CASE("Members: a full table evicts the earliest departure but never a live member") {
    Fixture f;
    f.members = Members(3);
    f.join(at(0s), "a");
    f.join(at(0s), "b");
    f.join(at(0s), "c");
    f.fail(at(2s), "a");
    f.fail(at(1s), "b");
    f.events.clear();
    f.join(at(3s), "d");
    CHECK(summarize(f.events) == Strings{"member-reap:b:failed", "member-join:d:alive"});
    f.join(at(3s), "e");
    f.join(at(3s), "f");
    CHECK(f.members.find("a") == nullptr);
    CHECK(f.members.table().size() == 4);  // c, d, e, f: all alive
    f.members.check();
}
