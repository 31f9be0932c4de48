// Tests when a ring applies membership changes. Each deadline is checked from both sides.
#include "agent/core/ring/tracker.h"

#include <catch2/catch.hpp>

#include "agent/core/ring/rings.h"
#include "swim/base/random.h"

using namespace muster;
using namespace muster::ring;
using namespace std::chrono_literals;

namespace {

TimePoint at(Duration since_born) {
    return TimePoint{} + since_born;
}

// Wraps a Tracker and records the ring changes that it emits.
struct TrackerFixture {
    explicit TrackerFixture(RingConfig config = {}) : tracker(std::move(config), TimePoint{}) {}

    // Returns a tracker that has run for an hour with these members.
    static TrackerFixture settled(const std::vector<Bytes>& names, RingConfig config = {}) {
        TrackerFixture fixture(std::move(config));
        for (const Bytes& name : names)
            fixture.put(0s, name, Eligibility::Eligible);
        fixture.pass(1h);
        fixture.changes.clear();
        return fixture;
    }

    void put(Duration when, BytesView name, Eligibility eligibility, const cluster::Tags& tags = {},
             bool drained = false) {
        tracker.update_member(at(when), name, eligibility, tags, drained);
        pass(when);
    }
    void pass(Duration when) {
        tracker.tick(at(when), changes);
        tracker.check(at(when));
    }
    std::vector<Bytes> used() const { return names(tracker.in_use()); }
    static std::vector<Bytes> names(const SharedMembers& set) {
        std::vector<Bytes> all;
        for (const Member& member : set->members())
            all.push_back(member.name);
        return all;
    }

    Tracker tracker;
    std::vector<Change> changes;
};

using Names = std::vector<Bytes>;

}  // namespace

TEST_CASE("Tracker: applies changes immediately during the first ten seconds") {
    TrackerFixture ring;
    ring.put(0s, "a", Eligibility::Eligible);
    CHECK(ring.used() == Names{"a"});
    ring.put(9999ms, "b", Eligibility::Eligible);
    CHECK(ring.used() == Names{"a", "b"});
    CHECK(ring.tracker.next_deadline() == never);
    ring.put(10s, "c", Eligibility::Eligible);
    CHECK(ring.used() == Names{"a", "b"});
    CHECK(ring.tracker.next_deadline() == at(13s));
}

TEST_CASE("Tracker: applies immediate changes at most every 50 ms") {
    TrackerFixture ring;
    ring.put(0s, "a", Eligibility::Eligible);
    for (int i = 0; i < 100; ++i)
        ring.put(1s + 1ms * i, "n" + std::to_string(i), Eligibility::Eligible);
    ring.pass(1s + 100ms);
    CHECK(ring.changes.size() == 4);  // the first one, and at 1.0, 1.05 and 1.1 s
    CHECK(ring.used().size() == 101);
    ring.pass(1h);
    for (int i = 0; i < 100; ++i)
        ring.put(1h + 1ms * i, "n" + std::to_string(i), Eligibility::Left);
    CHECK(ring.tracker.next_deadline() == at(1h + 100ms));
    ring.pass(1h + 100ms);
    CHECK(ring.changes.size() == 7);
    CHECK(ring.tracker.changes() == 7);
    CHECK(ring.used() == Names{"a"});
}

TEST_CASE("Tracker: applies a join, failure or update after the settle period") {
    struct Change {
        const char* name;
        Eligibility eligibility;
        cluster::Tags tags;
        bool drained;
    };
    const auto change = GENERATE(values<Change>({
        {"c", Eligibility::Eligible, {}, false},
        {"a", Eligibility::Unavailable, {}, false},
        {"a", Eligibility::Eligible, {{"weight", "3"}}, false},
        {"a", Eligibility::Eligible, {{"zone", "z"}}, false},
        {"a", Eligibility::Eligible, {{"weight", "none"}}, false},
        {"a", Eligibility::Eligible, {}, true},
    }));
    CAPTURE(change.name, change.drained);
    TrackerFixture ring = TrackerFixture::settled({"a", "b"});
    const SharedMembers before = ring.tracker.in_use();
    ring.put(2h, change.name, change.eligibility, change.tags, change.drained);
    CHECK(ring.tracker.in_use() == before);
    REQUIRE(ring.tracker.pending());
    CHECK(ring.tracker.next_deadline() == at(2h + 3s));
    ring.pass(2h + 2999ms);
    CHECK(ring.tracker.in_use() == before);
    CHECK(ring.tracker.since() == at(1h));
    ring.pass(2h + 3s);
    REQUIRE(ring.changes.size() == 1);
    CHECK(ring.changes.front().ring == "default");
    CHECK(ring.changes.front().before == before);
    CHECK(ring.changes.front().after == ring.tracker.in_use());
    CHECK_FALSE(*ring.tracker.in_use() == *before);
    CHECK_FALSE(ring.tracker.pending());
    CHECK(ring.tracker.since() == at(2h + 3s));
    CHECK(ring.tracker.next_deadline() == never);
}

TEST_CASE("Tracker: a redundant update has no effect") {
    TrackerFixture ring = TrackerFixture::settled({"a", "b"});
    ring.put(2h, "a", Eligibility::Eligible);
    ring.put(2h, "c", Eligibility::Unavailable);
    ring.put(2h, "c", Eligibility::Left);
    CHECK(ring.tracker.next_deadline() == never);
}

TEST_CASE("Tracker: applies changes after five settle periods under constant churn") {
    TrackerFixture ring = TrackerFixture::settled({"a", "b"});
    Duration now = 2h;
    for (int i = 0; i < 8; ++i, now += 2s) {
        CHECK(ring.used() == Names{"a", "b"});
        ring.put(now, "c", i % 2 == 0 ? Eligibility::Eligible : Eligibility::Unavailable);
    }
    ring.put(2h + 14500ms, "c", Eligibility::Eligible);
    CHECK(ring.tracker.next_deadline() == at(2h + 15s));
    ring.pass(2h + 14999ms);
    CHECK(ring.used() == Names{"a", "b"});
    ring.pass(2h + 15s);
    CHECK(ring.used() == Names{"a", "b", "c"});
}

TEST_CASE("Tracker: ignores a member that joins and fails within the settle period") {
    TrackerFixture ring = TrackerFixture::settled({"a", "b"});
    ring.put(2h, "c", Eligibility::Eligible);
    ring.put(2h + 1s, "c", Eligibility::Unavailable);
    CHECK_FALSE(ring.tracker.pending());
    ring.pass(2h + 10s);
    CHECK(ring.changes.empty());
    CHECK(ring.tracker.next_deadline() == never);
}

TEST_CASE("Tracker: a leave applies at once, with pending additions but no other change") {
    TrackerFixture ring = TrackerFixture::settled({"a", "b", "c"});
    SECTION("with no pending change") {
        ring.put(2h, "b", Eligibility::Left);
        CHECK(ring.used() == Names{"a", "c"});
        CHECK(ring.tracker.next_deadline() == never);
    }
    SECTION("while an addition is pending") {
        ring.put(2h, "d", Eligibility::Eligible);
        ring.put(2h + 1s, "b", Eligibility::Left);
        CHECK(ring.used() == Names{"a", "c", "d"});
        CHECK(ring.changes.size() == 1);
        CHECK(ring.tracker.next_deadline() == never);
    }
    SECTION("while a failure and the end of a drain are pending") {
        ring.put(90min, "d", Eligibility::Eligible, {}, /*drained=*/true);
        ring.pass(2h);
        ring.put(2h, "d", Eligibility::Eligible);
        ring.put(2h, "c", Eligibility::Unavailable);
        ring.put(2h + 1s, "b", Eligibility::Left);
        CHECK(ring.tracker.in_use()->members().back().weight == 1);
        ring.pass(2h + 3999ms);
        CHECK(ring.used() == Names{"a", "c", "d"});
        ring.pass(2h + 4s);
        CHECK(ring.used() == Names{"a", "d"});
    }
    SECTION("after the member has failed") {
        ring.put(2h, "b", Eligibility::Unavailable);
        CHECK(ring.used() == Names{"a", "b", "c"});
        ring.put(2h + 1s, "b", Eligibility::Left);
        CHECK(ring.used() == Names{"a", "c"});
    }
    SECTION("a member that rejoins is added after the settle period") {
        ring.put(2h, "b", Eligibility::Left);
        ring.put(2h + 1s, "b", Eligibility::Eligible);
        CHECK(ring.used() == Names{"a", "c"});
        ring.pass(2h + 4s);
        CHECK(ring.used() == Names{"a", "b", "c"});
    }
    SECTION("a member that rejoins before the next tick causes no change") {
        ring.tracker.update_member(at(2h), "b", Eligibility::Left, {}, false);
        ring.put(2h, "b", Eligibility::Eligible);
        CHECK(ring.used() == Names{"a", "b", "c"});
        CHECK(ring.changes.empty());
    }
}

TEST_CASE("Tracker: applies pending members when the first join finishes") {
    TrackerFixture ring;
    ring.put(0s, "self", Eligibility::Eligible);
    ring.pass(1h);  // no peer was reachable
    ring.tracker.update_member(at(2h), "a", Eligibility::Eligible, {}, false);
    ring.put(2h, "b", Eligibility::Eligible);
    CHECK(ring.used() == Names{"self"});
    ring.tracker.on_join_finished();
    ring.pass(2h);
    CHECK(ring.used() == Names{"a", "b", "self"});
    ring.put(2h + 1s, "c", Eligibility::Eligible);
    CHECK(ring.used() == Names{"a", "b", "self"});
}

TEST_CASE("Tracker: includes only members that match the filter") {
    RingConfig config;
    config.name = "cache";
    config.filter = {{"role", "cache"}, {"canary", ""}};
    config.tags = {.weight = "w", .zone = "rack"};
    config.settle = 0s;
    TrackerFixture ring(config);
    ring.put(0s, "yes", Eligibility::Eligible, {{"role", "cache"}, {"w", "9"}, {"rack", "r1"}});
    ring.put(0s, "other", Eligibility::Eligible, {{"role", "web"}});
    ring.put(0s, "none", Eligibility::Eligible, {});
    ring.put(0s, "canary", Eligibility::Eligible, {{"role", "cache"}, {"canary", "1"}});
    REQUIRE(ring.used() == Names{"yes"});
    CHECK(ring.tracker.in_use()->members().front() == Member{"yes", 9, "r1", false});
    CHECK(ring.changes.back().ring == "cache");
    // With a settle period of 0, every change applies at once.
    ring.put(2h, "yes", Eligibility::Eligible, {{"role", "web"}});
    CHECK(ring.used().empty());
}

// A long-running agent and a new one must converge once they see the same updates.
TEST_CASE("Tracker: agents with different histories converge within five settle periods") {
    const auto seed = GENERATE(range(1U, 41U));
    CAPTURE(seed);
    Random random(seed);
    TrackerFixture old_one = TrackerFixture::settled({"n1", "n2", "n3"});
    Duration now = 2h;
    const auto eligibility = [&random] {
        return static_cast<Eligibility>(random.below(std::uint64_t{4}));
    };
    const auto name = [&random] { return "n" + std::to_string(random.below(std::uint64_t{6})); };
    for (int i = 0; i < 60; ++i) {
        now += random.below(Duration(4s));
        old_one.put(now, name(), eligibility(), {{"weight", std::to_string(i % 3)}});
    }
    // A second agent starts. Both now see the same updates at slightly different times.
    const TimePoint born = at(now);
    Tracker new_one(RingConfig{}, born);
    std::vector<Change> ignored;
    for (int i = 0; i < 6; ++i) {
        const Bytes each = "n" + std::to_string(i);
        const Eligibility known = eligibility();
        old_one.put(now, each, known);
        new_one.update_member(born, each, known, {}, false);
    }
    new_one.on_join_finished();
    new_one.tick(born, ignored);
    Duration late{};
    for (int i = 0; i < 40; ++i) {
        now += random.below(Duration(4s));
        late = random.below(Duration(500ms));
        const Bytes each = name();
        const Eligibility next = eligibility();
        old_one.put(now, each, next);
        new_one.update_member(at(now + late), each, next, {}, false);
        new_one.tick(at(now + late), ignored);
    }
    const Duration bound = 5 * 3s + late;
    for (Tracker* tracker : {&old_one.tracker, &new_one}) {
        while (tracker->next_deadline() <= at(now + bound))
            tracker->tick(tracker->next_deadline(), ignored);
        tracker->check(at(now + bound));
        CHECK(tracker->next_deadline() == never);
    }
    CHECK(*old_one.tracker.in_use() == *new_one.in_use());
}

TEST_CASE("Tracker: held-out members are used only while there is no other owner") {
    TrackerFixture ring = TrackerFixture::settled({"a", "b", "c"});
    ring.put(2h, "b", Eligibility::HeldOut);
    ring.put(2h, "c", Eligibility::HeldOut);
    ring.put(2h, "c", Eligibility::Unavailable);
    ring.pass(3h);
    REQUIRE(ring.used() == Names{"a"});
    const auto state = GENERATE(Eligibility::Left, Eligibility::Unavailable, Eligibility::Eligible);
    ring.put(4h, "a", state, {}, /*drained=*/true);
    CHECK(ring.used() == (state == Eligibility::Eligible ? Names{"a", "b"} : Names{"b"}));
    ring.put(5h, "a", Eligibility::Eligible);
    CHECK(ring.used() == Names{"a"});
}

TEST_CASE("Tracker: a hold on the only member changes nothing") {
    TrackerFixture ring = TrackerFixture::settled({"a"});
    ring.put(2h, "a", Eligibility::HeldOut);
    ring.pass(3h);
    ring.put(3h, "a", Eligibility::Eligible);
    ring.pass(4h);
    CHECK(ring.changes.empty());
}

TEST_CASE("Tracker: a held-out member must still match the filter") {
    RingConfig config;
    config.filter = {{"role", "cache"}};
    TrackerFixture ring = TrackerFixture::settled({}, config);
    ring.put(2h, "a", Eligibility::HeldOut);
    ring.put(2h, "b", Eligibility::HeldOut, config.filter);
    CHECK(ring.used() == Names{"b"});
}

TEST_CASE("Tracker: a ring without a working owner does not wait for settle") {
    TrackerFixture ring = TrackerFixture::settled({"a"});
    ring.put(2h, "a", GENERATE(Eligibility::Left, Eligibility::Unavailable));
    ring.put(2h + 1s, "b", Eligibility::Eligible);
    CHECK(ring.used() == Names{"b"});
    ring.put(2h + 2s, "c", Eligibility::Eligible);
    CHECK(ring.used() == Names{"b"});
}
