#include "agent/features/services/announcer.h"

#include <catch2/catch.hpp>

#include "agent/features/services/marks.h"
using namespace muster;
using namespace muster::services;
using namespace std::chrono_literals;

namespace {

ServiceTag web_tag(bool up) {
    return {.name = {"web"}, .port = 80, .up = up};
}

Roster roster_of(const std::vector<ServiceTag>& tags) {
    std::vector<Offer> offers;
    offers.reserve(tags.size());
    for (const ServiceTag& tag : tags)
        offers.push_back({tag});
    return Roster().with(offers, {});
}

struct AnnouncerFixture {
    // Sets the instances and returns how long their next announcement takes.
    Duration change(const std::vector<ServiceTag>& instances) {
        announcer.set(roster_of(instances));
        const TimePoint begin = now;
        now = std::max(now, announcer.next_deadline(TimePoint::min()));
        REQUIRE(now != never);
        announcer.announce(now);
        return now - begin;
    }

    TimePoint now{100s};
    Announcer announcer{roster_of({web_tag(false)}), 0xff};
};

}  // namespace

TEST_CASE("Announcer: a change waits only after a burst, and only for the gap") {
    AnnouncerFixture f;
    CHECK(f.announcer.next_deadline(TimePoint::min()) == never);
    CHECK(f.change({web_tag(true)}) == 0s);
    CHECK(f.announcer.tags() == cluster::Tags{{"svc.web", "80/up"}, {"muster.svc", "00"}});
    for (std::uint32_t count = 1; count < announcement_burst; ++count)
        CHECK(f.change({web_tag(count % 2 == 0)}) == 0s);
    CHECK(f.change({web_tag(true)}) == announcement_gap);
    CHECK(f.change({web_tag(false)}) == announcement_gap);
    f.now += 1s;
    CHECK(f.change({}) == 0s);
    CHECK(f.announcer.tags() == cluster::Tags{{"muster.svc", "12"}});
}

TEST_CASE("Announcer: a saved counter gives the same tags, also without instances") {
    AnnouncerFixture f;
    f.change({web_tag(true)});
    CHECK(Announcer(roster_of({web_tag(true)}), 7, f.announcer.counter()).tags() ==
          f.announcer.tags());
    f.change({});
    CHECK(Announcer(roster_of({}), 7, f.announcer.counter()).tags() == f.announcer.tags());
    CHECK_FALSE(Announcer(roster_of({}), 7).counter());
}

TEST_CASE("Announcer: only a down interrupts the quiet period after a join") {
    AnnouncerFixture f;
    const TimePoint quiet_until = f.now + 4s;
    f.announcer.set(roster_of({web_tag(true)}));
    CHECK(f.announcer.next_deadline(quiet_until) == quiet_until);
    f.announcer.announce(f.now);
    f.announcer.set(roster_of({web_tag(false)}));
    CHECK(f.announcer.next_deadline(quiet_until) <= f.now);
}

TEST_CASE("check_room: a tag cannot take the name of a managed tag") {
    for (const char* key : {"svc.web", "muster.svc"}) {
        CHECK_FALSE(check_room({{key, "x"}}, {web_tag(true)}, "1"));
        CHECK(check_room({{key, "x"}}, {}, "1"));
    }
}

TEST_CASE("Announcer: the counter marks drained instances, and the latest drain goes first") {
    std::vector<Offer> offers{{{{"a"}, 1}}, {{{"b"}, 2}}, {{{"c"}, 3}}};
    Announcer announcer(Roster().with(offers, {}), 0);
    const auto drain = [&](std::size_t index, bool is_on) {
        offers[index].drained = is_on;
        announcer.set(announcer.wanted().with(offers, {}));
        announcer.announce(TimePoint(1s));
    };
    const auto marked = [&](std::size_t room) {
        Bytes names;
        for (const Offer& offer : offers)
            if (has_mark(announcer.tags(room).at("muster.svc"), Mark::Drained, offer.tag.name))
                names += offer.tag.name.service;
        return names;
    };
    drain(0, true);
    drain(2, true);
    CHECK(marked(9) == "ac");
    CHECK(marked(1) == "c");
    CHECK(marked(0).empty());
    CHECK(announcer.tags(9).at("svc.a") == "1/down");
    CHECK(Announcer(announcer.wanted(), 0, announcer.counter()).tags(9) == announcer.tags(9));
    drain(2, false);
    CHECK(marked(9) == "a");
}
