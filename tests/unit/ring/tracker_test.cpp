// When a ring follows its members: every deadline from both sides.
#include "agent/ring/tracker.h"

#include <catch2/catch.hpp>

#include "agent/ring/rings.h"
#include "swim/base/random.h"

using namespace muster;
using namespace muster::ring;
using namespace std::chrono_literals;

namespace {

TimePoint at(Duration since_born) {
    return TimePoint{} + since_born;
}

// A view with the words of a test: who came and went, and what was adopted since the last question.
struct Watched {
    explicit Watched(RingSettings settings = {}) : view(std::move(settings), TimePoint{}) {}

    // One that has been alive for an hour, with these members in use.
    static Watched settled(const std::vector<Bytes>& names, RingSettings settings = {}) {
        Watched watched(std::move(settings));
        for (const Bytes& name : names) {
            watched.put(0s, name, Eligibility::Eligible);
        }
        watched.pass(1h);
        watched.adoptions.clear();
        return watched;
    }

    void put(Duration when, BytesView name, Eligibility standing, const cluster::Tags& tags = {},
             bool drained = false) {
        view.update_member(at(when), name, standing, tags, drained);
        pass(when);
    }
    void pass(Duration when) {
        view.tick(at(when), adoptions);
        view.check(at(when));
    }
    std::vector<Bytes> used() const { return names(view.in_use()); }
    static std::vector<Bytes> names(const SharedMembers& set) {
        std::vector<Bytes> all;
        for (const Member& member : set->members()) {
            all.push_back(member.name);
        }
        return all;
    }

    Tracker view;
    std::vector<Change> adoptions;
};

using Names = std::vector<Bytes>;

}  // namespace

TEST_CASE("in its first ten seconds an agent uses at once what it learns") {
    Watched ring;
    ring.put(0s, "a", Eligibility::Eligible);
    CHECK(ring.used() == Names{"a"});
    ring.put(9999ms, "b", Eligibility::Eligible);
    CHECK(ring.used() == Names{"a", "b"});
    CHECK(ring.view.next_deadline() == never);
    ring.put(10s, "c", Eligibility::Eligible);
    CHECK(ring.used() == Names{"a", "b"});
    CHECK(ring.view.next_deadline() == at(13s));
}

TEST_CASE("at once is not more often than every fifty milliseconds") {
    Watched ring;
    ring.put(0s, "a", Eligibility::Eligible);
    for (int i = 0; i < 100; ++i) {
        ring.put(1s + 1ms * i, "n" + std::to_string(i), Eligibility::Eligible);
    }
    ring.pass(1s + 100ms);
    CHECK(ring.adoptions.size() == 4);  // the first one, and at 1.0, 1.05 and 1.1 s
    CHECK(ring.used().size() == 101);
    ring.pass(1h);
    for (int i = 0; i < 100; ++i) {
        ring.put(1h + 1ms * i, "n" + std::to_string(i), Eligibility::Left);
    }
    CHECK(ring.view.next_deadline() == at(1h + 100ms));
    ring.pass(1h + 100ms);
    CHECK(ring.adoptions.size() == 7);
    CHECK(ring.view.changes() == 7);
    CHECK(ring.used() == Names{"a"});
}

TEST_CASE("who comes, fails or changes is followed once it has been the same for settle") {
    struct Change {
        const char* name;
        Eligibility standing;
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
    Watched ring = Watched::settled({"a", "b"});
    const SharedMembers before = ring.view.in_use();
    ring.put(2h, change.name, change.standing, change.tags, change.drained);
    CHECK(ring.view.in_use() == before);
    REQUIRE(ring.view.pending());
    CHECK(ring.view.next_deadline() == at(2h + 3s));
    ring.pass(2h + 2999ms);
    CHECK(ring.view.in_use() == before);
    CHECK(ring.view.since() == at(1h));
    ring.pass(2h + 3s);
    REQUIRE(ring.adoptions.size() == 1);
    CHECK(ring.adoptions.front().ring == "default");
    CHECK(ring.adoptions.front().before == before);
    CHECK(ring.adoptions.front().after == ring.view.in_use());
    CHECK_FALSE(*ring.view.in_use() == *before);
    CHECK_FALSE(ring.view.pending());
    CHECK(ring.view.since() == at(2h + 3s));
    CHECK(ring.view.next_deadline() == never);
}

TEST_CASE("what is put again as it was changes nothing") {
    Watched ring = Watched::settled({"a", "b"});
    ring.put(2h, "a", Eligibility::Eligible);
    ring.put(2h, "c", Eligibility::Unavailable);
    ring.put(2h, "c", Eligibility::Left);
    CHECK(ring.view.next_deadline() == never);
}

TEST_CASE("a ring that never comes to rest is followed after five settles") {
    Watched ring = Watched::settled({"a", "b"});
    Duration now = 2h;
    for (int i = 0; i < 8; ++i, now += 2s) {
        CHECK(ring.used() == Names{"a", "b"});
        ring.put(now, "c", i % 2 == 0 ? Eligibility::Eligible : Eligibility::Unavailable);
    }
    ring.put(2h + 14500ms, "c", Eligibility::Eligible);
    CHECK(ring.view.next_deadline() == at(2h + 15s));
    ring.pass(2h + 14999ms);
    CHECK(ring.used() == Names{"a", "b"});
    ring.pass(2h + 15s);
    CHECK(ring.used() == Names{"a", "b", "c"});
}

TEST_CASE("who comes and goes again within settle was never there") {
    Watched ring = Watched::settled({"a", "b"});
    ring.put(2h, "c", Eligibility::Eligible);
    ring.put(2h + 1s, "c", Eligibility::Unavailable);
    CHECK_FALSE(ring.view.pending());
    ring.pass(2h + 10s);
    CHECK(ring.adoptions.empty());
    CHECK(ring.view.next_deadline() == never);
}

TEST_CASE("Tracker: a leave applies at once, with pending additions but no other change") {
    Watched ring = Watched::settled({"a", "b", "c"});
    SECTION("alone") {
        ring.put(2h, "b", Eligibility::Left);
        CHECK(ring.used() == Names{"a", "c"});
        CHECK(ring.view.next_deadline() == never);
    }
    SECTION("while another waits to be used") {
        ring.put(2h, "d", Eligibility::Eligible);
        ring.put(2h + 1s, "b", Eligibility::Left);
        CHECK(ring.used() == Names{"a", "c", "d"});
        CHECK(ring.adoptions.size() == 1);
        CHECK(ring.view.next_deadline() == never);
    }
    SECTION("while a failure and the end of a drain are pending") {
        ring.put(90min, "d", Eligibility::Eligible, {}, /*drained=*/true);
        ring.pass(2h);
        ring.put(2h, "d", Eligibility::Eligible);
        ring.put(2h, "c", Eligibility::Unavailable);
        ring.put(2h + 1s, "b", Eligibility::Left);
        CHECK(ring.view.in_use()->members().back().weight == 1);
        ring.pass(2h + 3999ms);
        CHECK(ring.used() == Names{"a", "c", "d"});
        ring.pass(2h + 4s);
        CHECK(ring.used() == Names{"a", "d"});
    }
    SECTION("after it failed: somebody says that it has left") {
        ring.put(2h, "b", Eligibility::Unavailable);
        CHECK(ring.used() == Names{"a", "b", "c"});
        ring.put(2h + 1s, "b", Eligibility::Left);
        CHECK(ring.used() == Names{"a", "c"});
    }
    SECTION("and stays after all: it is there again after settle") {
        ring.put(2h, "b", Eligibility::Left);
        ring.put(2h + 1s, "b", Eligibility::Eligible);
        CHECK(ring.used() == Names{"a", "c"});
        ring.pass(2h + 4s);
        CHECK(ring.used() == Names{"a", "b", "c"});
    }
    SECTION("and is back before anybody looked") {
        ring.view.update_member(at(2h), "b", Eligibility::Left, {}, false);
        ring.put(2h, "b", Eligibility::Eligible);
        CHECK(ring.used() == Names{"a", "b", "c"});
        CHECK(ring.adoptions.empty());
    }
}

TEST_CASE("what the agent's first join brings is used at its end") {
    Watched ring;
    ring.put(0s, "self", Eligibility::Eligible);
    ring.pass(1h);  // nobody was to be reached
    ring.view.update_member(at(2h), "a", Eligibility::Eligible, {}, false);
    ring.put(2h, "b", Eligibility::Eligible);
    CHECK(ring.used() == Names{"self"});
    ring.view.on_join_finished();
    ring.pass(2h);
    CHECK(ring.used() == Names{"a", "b", "self"});
    ring.put(2h + 1s, "c", Eligibility::Eligible);
    CHECK(ring.used() == Names{"a", "b", "self"});
}

TEST_CASE("a ring has the members that its filter lets through") {
    RingSettings settings;
    settings.name = "cache";
    settings.filter = {{"role", "cache"}, {"canary", ""}};
    settings.tags = {.weight = "w", .zone = "rack"};
    settings.settle = 0s;
    Watched ring(settings);
    ring.put(0s, "yes", Eligibility::Eligible, {{"role", "cache"}, {"w", "9"}, {"rack", "r1"}});
    ring.put(0s, "other", Eligibility::Eligible, {{"role", "web"}});
    ring.put(0s, "none", Eligibility::Eligible, {});
    ring.put(0s, "canary", Eligibility::Eligible, {{"role", "cache"}, {"canary", "1"}});
    REQUIRE(ring.used() == Names{"yes"});
    CHECK(ring.view.in_use()->members().front() == Member{"yes", 9, "r1", false});
    CHECK(ring.adoptions.back().ring == "cache");
    // Without settle a change is used at once, at any time.
    ring.put(2h, "yes", Eligibility::Eligible, {{"role", "web"}});
    CHECK(ring.used().empty());
}

// E2, E3: who remembers much and who has just come see the same from here on.
TEST_CASE("agents with different pasts use the same within five settles of the last change") {
    const auto seed = GENERATE(range(1U, 41U));
    CAPTURE(seed);
    Random random(seed);
    Watched old_one = Watched::settled({"n1", "n2", "n3"});
    Duration now = 2h;
    const auto standing = [&random] {
        return static_cast<Eligibility>(random.below(std::uint64_t{4}));
    };
    const auto name = [&random] { return "n" + std::to_string(random.below(std::uint64_t{6})); };
    for (int i = 0; i < 60; ++i) {
        now += random.below(Duration(4s));
        old_one.put(now, name(), standing(), {{"weight", std::to_string(i % 3)}});
    }
    // Another one starts; from now on both see the same, at slightly different times.
    const TimePoint born = at(now);
    Tracker new_one(RingSettings{}, born);
    std::vector<Change> ignored;
    for (int i = 0; i < 6; ++i) {
        const Bytes each = "n" + std::to_string(i);
        const Eligibility known = standing();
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
        const Eligibility next = standing();
        old_one.put(now, each, next);
        new_one.update_member(at(now + late), each, next, {}, false);
        new_one.tick(at(now + late), ignored);
    }
    const Duration bound = 5 * 3s + late;
    for (Tracker* view : {&old_one.view, &new_one}) {
        while (view->next_deadline() <= at(now + bound)) {
            view->tick(view->next_deadline(), ignored);
        }
        view->check(at(now + bound));
        CHECK(view->next_deadline() == never);
    }
    CHECK(*old_one.view.in_use() == *new_one.in_use());
}

TEST_CASE("Tracker: held-out members are used only while there is no other owner") {
    Watched ring = Watched::settled({"a", "b", "c"});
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
    Watched ring = Watched::settled({"a"});
    ring.put(2h, "a", Eligibility::HeldOut);
    ring.pass(3h);
    ring.put(3h, "a", Eligibility::Eligible);
    ring.pass(4h);
    CHECK(ring.adoptions.empty());
}

TEST_CASE("Tracker: a held-out member must still match the filter") {
    RingSettings settings;
    settings.filter = {{"role", "cache"}};
    Watched ring = Watched::settled({}, settings);
    ring.put(2h, "a", Eligibility::HeldOut);
    ring.put(2h, "b", Eligibility::HeldOut, settings.filter);
    CHECK(ring.used() == Names{"b"});
}

TEST_CASE("Tracker: a ring without a working owner does not wait for settle") {
    Watched ring = Watched::settled({"a"});
    ring.put(2h, "a", GENERATE(Eligibility::Left, Eligibility::Unavailable));
    ring.put(2h + 1s, "b", Eligibility::Eligible);
    CHECK(ring.used() == Names{"b"});
    ring.put(2h + 2s, "c", Eligibility::Eligible);
    CHECK(ring.used() == Names{"b"});
}
