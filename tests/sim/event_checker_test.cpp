// A fake node violates each of EventChecker's rules.
#include "agent/sim/event_checker.h"

#include <catch2/catch.hpp>

namespace muster::sim {
namespace {

using namespace std::chrono_literals;
using cluster::Status;
using Kind = MemberEvent::Kind;

constexpr TimePoint at_start{};

Endpoint address(unsigned last) {
    return *Endpoint::parse("10.0.0." + std::to_string(last) + ":7946", 0);
}

// A fake node that reports on itself ("me") and one other member ("n1").
struct FakeNode {
    FakeNode() {
        ledger.set_name_count(2);
        said("me", Kind::Join, Status::None, Status::Alive);
        said("n1", Kind::Join, Status::None, Status::Alive);
        member("me").self = true;
        look();
        REQUIRE(complaints().empty());
    }

    void said(BytesView name, Kind kind, Status from, Status to, std::uint32_t incarnation = 1) {
        MemberEvent event{};
        event.kind = kind;
        event.index = ++index;
        event.name = name;
        event.endpoint = address(1);
        event.from = from;
        event.to = to;
        event.incarnation = incarnation;
        ledger.observe(now, std::span(&event, 1), index);
        MemberView& listed = member(name);
        listed.status = to;
        listed.incarnation = incarnation;
        listed.endpoint = event.endpoint;
    }

    MemberView& member(BytesView name) {
        for (MemberView& view : list)
            if (view.name == name)
                return view;
        list.emplace_back();
        list.back().name = name;
        return list.back();
    }

    NodeStats counted() const {
        NodeStats stats;
        stats.members = list.size();
        for (const MemberView& view : list) {
            stats.alive += view.status == Status::Alive ? 1U : 0U;
            stats.leaving += view.status == Status::Leaving ? 1U : 0U;
            stats.left += view.status == Status::Left ? 1U : 0U;
            stats.failed += view.status == Status::Failed ? 1U : 0U;
        }
        return stats;
    }

    void look() { ledger.check(now, list, counted(), /*self_active=*/true); }

    std::vector<std::string> complaints() {
        std::vector<std::string> all;
        for (const EventChecker::Violation& complaint : ledger.take_violations())
            all.push_back(complaint.member + ": " + complaint.message);
        return all;
    }

    TimePoint now = at_start + 1s;
    std::uint64_t index = 0;
    std::vector<MemberView> list;
    EventChecker ledger{{.reaped_after = 30s, .queue_max = 10}};
};

using Said = std::vector<std::string>;

TEST_CASE("EventChecker: accepts events that match the member list") {
    FakeNode node;
    node.said("n1", Kind::Suspect, Status::Alive, Status::Alive);
    node.said("n1", Kind::Failed, Status::Alive, Status::Failed);
    node.look();
    node.said("n1", Kind::Join, Status::Failed, Status::Alive, 2);
    node.member("n1").status = Status::Leaving;  // an intent causes no event
    node.look();
    node.said("n1", Kind::Leave, Status::Leaving, Status::Left, 2);
    node.look();
    node.said("n1", Kind::Join, Status::Left, Status::Alive, 3);
    node.look();
    CHECK(node.complaints().empty());
}

TEST_CASE("EventChecker: detects a status change without an event") {
    FakeNode node;
    node.member("n1").status = Status::Failed;
    node.look();
    CHECK(node.complaints() == Said{"n1: it is failed, its events ended at alive"});
}

TEST_CASE("EventChecker: detects an event that does not start from the previous status") {
    FakeNode node;
    node.said("n1", Kind::Leave, Status::Failed, Status::Left);
    CHECK(node.complaints() == Said{"n1: an event starts at failed, the last one ended at alive"});
}

TEST_CASE("EventChecker: detects a lower incarnation unless the member was reaped or moved") {
    FakeNode node;
    node.said("n1", Kind::Update, Status::Alive, Status::Alive, 5);
    node.look();
    node.member("n1").incarnation = 4;
    SECTION("with no other change") {
        node.look();
        CHECK(node.complaints() == Said{"n1: its incarnation went back from 5 to 4"});
    }
    SECTION("at another address") {
        node.member("n1").endpoint = address(9);
        node.look();
        CHECK(node.complaints().empty());
    }
    SECTION("long after it failed") {
        node.said("n1", Kind::Failed, Status::Alive, Status::Failed, 5);
        node.look();
        node.now += 31s;
        node.said("n1", Kind::Join, Status::Failed, Status::Alive, 3);
        node.look();
        CHECK(node.complaints().empty());
        // The exemption covers only the return itself.
        node.member("n1").incarnation = 2;
        node.look();
        CHECK(node.complaints() == Said{"n1: its incarnation went back from 3 to 2"});
    }
}

TEST_CASE("EventChecker: a member that the join peer holds out departs when first seen") {
    FakeNode node;
    const auto begins_again = [&](Duration after) {
        node.ledger.set_name_count(3);
        MemberView& held = node.member("n2");
        held.status = Status::Failed;
        held.incarnation = 4;
        held.endpoint = address(2);
        held.held_until = node.now + 10min;
        node.look();
        REQUIRE(node.complaints().empty());
        node.now += after;
        held.incarnation = 1;
        node.look();
        return !node.complaints().empty();
    };
    SECTION("too early to be reaped") {
        CHECK(begins_again(29s));
    }
    SECTION("long enough ago") {
        CHECK_FALSE(begins_again(31s));
    }
}

TEST_CASE("EventChecker: detects a left member that returns without a restart") {
    FakeNode node;
    node.said("n1", Kind::Leave, Status::Alive, Status::Left);
    node.look();
    node.said("n1", Kind::Join, Status::Left, Status::Alive);
    CHECK(node.complaints() == Said{"n1: it had left, and is back without a new life"});
}

TEST_CASE("EventChecker: detects an index that does not increase") {
    FakeNode node;
    --node.index;
    node.said("n1", Kind::Update, Status::Alive, Status::Alive);
    CHECK(node.complaints() == Said{"n1: an event's index does not rise"});
    node.ledger.observe(node.now, {}, 1);
    CHECK(node.complaints() == Said{": its index went back"});
}

TEST_CASE("EventChecker: detects a node that lists itself as departed or not at all") {
    FakeNode node;
    SECTION("gone") {
        node.said("me", Kind::Failed, Status::Alive, Status::Failed);
        node.look();
        CHECK(node.complaints() == Said{"me: it holds itself for gone"});
    }
    SECTION("not listed") {
        node.member("me").self = false;
        node.look();
        CHECK(node.complaints() == Said{": it lists itself 0 times"});
    }
}

TEST_CASE("EventChecker: detects a member that is both departed and suspect") {
    FakeNode node;
    node.said("n1", Kind::Failed, Status::Alive, Status::Failed);
    node.member("n1").suspect = true;
    node.look();
    CHECK(node.complaints() == Said{"n1: it is gone and suspect"});
}

TEST_CASE("EventChecker: detects counts that differ from the member list") {
    FakeNode node;
    NodeStats stats = node.counted();
    --stats.alive;
    ++stats.failed;
    node.ledger.check(node.now, node.list, stats, true);
    CHECK(node.complaints() == Said{": it counts other members than it lists"});
}

TEST_CASE("EventChecker: detects a user event that is delivered twice") {
    FakeNode node;
    std::vector<cluster::IncomingEvent> events{
        {7, "deploy", "v1", false}, {7, "deploy", "v2", false}, {8, "deploy", "v1", false}};
    node.ledger.observe(events);
    CHECK(node.complaints().empty());
    events.resize(1);
    node.ledger.observe(events);
    CHECK(node.complaints() == Said{": it is told twice of the user event deploy"});
}

TEST_CASE("EventChecker: detects queues and tables that exceed their limits") {
    FakeNode node;
    NodeStats stats = node.counted();
    stats.event_queue = 11;
    stats.member_queue = 3;
    stats.members = 3;
    node.ledger.check(stats);
    CHECK(node.complaints() == Said{": a queue has outgrown its limit",
                                    ": it queues more statements than there are members",
                                    ": it reports more members than there are names"});
}

}  // namespace
}  // namespace muster::sim
