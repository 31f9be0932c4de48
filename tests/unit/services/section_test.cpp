#include "agent/features/services/section.h"

#include <catch2/catch.hpp>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/features/data/tag.h"
#include "agent/features/services/roster.h"

using namespace muster;
using namespace muster::services;
using Catch::Matchers::Contains;

namespace {

std::optional<Section> parse_section(const Bytes& bytes) {
    return Section::parse(std::make_shared<const Bytes>(bytes));
}

std::vector<Offer> numbered_offers(std::size_t count) {
    std::vector<Offer> offers;
    while (offers.size() < count)
        offers.push_back({{{"app", std::to_string(offers.size())}, 80}, {}, /*may_be_extra=*/true});
    return offers;
}

}  // namespace

TEST_CASE("Section: entries survive encoding, and every truncation is rejected") {
    const Description description{{"b", "a"}, {{"k", "v"}}, "My_App", "App:1", "app.example"};
    const Bytes described = encode_description(description);
    const ServiceTag extra{{"web", "b"}, 8080, true, 7, *cluster::parse_service_address("fd00::1")};
    const Bytes bytes = encode_section(
        max_layout, std::vector{SectionEntry{"db", "", described}, SectionEntry::of(extra, 255)});
    const Section section = parse_section(bytes).value();
    CHECK(section.layout() == max_layout);
    CHECK(decode_description(section.at(0).description) == description);
    CHECK(section.at(section.find("web", "b").value()).tag(true) == extra);
    CHECK_FALSE(section.find("web", ""));
    for (std::size_t size = 0; size < bytes.size(); ++size)
        CHECK_FALSE(parse_section(bytes.substr(0, size)));
}

TEST_CASE("Section: invalid names, orders, slots and descriptions are rejected") {
    const SectionEntry first{"b", "", "", 1, 80};
    CHECK(parse_section(encode_section(0, {&first, 1})));
    for (const SectionEntry& second : std::vector<SectionEntry>{{"a"},
                                                                {"b"},
                                                                {"c;"},
                                                                {"c", "-"},
                                                                {"c", "", "junk"},
                                                                {"c", "", "", 1, 81},
                                                                {"c", "", "", 2, 0},
                                                                {"c", "", "", 2, 80, 101}}) {
        CHECK_FALSE(parse_section(encode_section(0, std::vector{first, second})));
    }
}

TEST_CASE("Health bits: each slot survives encoding, and a malformed text raises none") {
    for (std::size_t slot = 0; slot < max_instances; ++slot) {
        const HealthBits health{max_layout - 1, SlotBits().set(slot)};
        CHECK(decode_health(encode_health(health)) == health);
    }
    CHECK(encode_health({0, ~SlotBits()}).size() == max_health_size);
    CHECK(decode_health("AAAAA__!").up.none());
}

TEST_CASE("Description: an error states the excess") {
    CHECK(validate({.tags = {Bytes(max_instance_tag_size, 'x'), "Host(`a`) && Path(`/`)"}}));
    CHECK_THAT(validate({.tags = {Bytes(2051, 'x')}}).error().text, Contains("2048 bytes by 3"));
    CHECK_THAT(validate({.tags = std::vector<Bytes>(130, "x")}).error().text, Contains("remove 2"));
    CHECK_THAT(validate({.meta = {{"k", "\xff"}}}).error().text, Contains("UTF-8"));
    CHECK_FALSE(validate({.meta = {{"", "v"}}}));
    CHECK_FALSE(validate({.host = "a\nb"}));
}

TEST_CASE("Roster: each service gets a tag before any gets a second one") {
    std::vector<Offer> offers = numbered_offers(50);
    offers.push_back({{{"zoo"}, 80}, {}, /*may_be_extra=*/true});
    const Roster roster = Roster().with(offers, {});
    CHECK_FALSE(roster.is_extra({"zoo"}));
    CHECK_FALSE(roster.is_extra({"app", "1"}));
    CHECK(roster.is_extra({"app", "9"}));
}

TEST_CASE("Roster: a service that is added to a full host gets a tag") {
    std::vector<Offer> offers = numbered_offers(50);
    const Roster full = Roster().with(offers, {});
    offers.push_back({{{"database"}, 5432}, {}, /*may_be_extra=*/true});
    CHECK_FALSE(full.with(offers, {}).is_extra({"database"}));
}

TEST_CASE("Roster: an instance gets a tag if the health bits of extra instances would not fit") {
    const Room room{{{"fill", Bytes(430, 'x')}}, "1"};
    const Roster roster = Roster().with(numbered_offers(1), room);
    CHECK_FALSE(roster.has_extras());
    CHECK(roster.check_tags(room));
}

TEST_CASE("Roster: it accepts exactly the tags that fit beside all health bits") {
    const Roster roster = Roster().with(numbered_offers(50), {.muster_tag = "1"});
    for (std::size_t size = 0; size < 200; ++size) {
        const Room room{{{"fill", Bytes(size, 'x')}}, "1"};
        cluster::Tags all = room.tags;
        all.emplace(data::tag_name, Bytes(data::tag_base_size + max_health_size, 'x'));
        CHECK(roster.check_all(room).has_value() ==
              check_room(all, roster.tagged(), "1").has_value());
    }
}

TEST_CASE("Roster: a slot that a crash forgot is not assigned again under the same layout") {
    const Roster saved = Roster(1).with(numbered_offers(50), {});
    const Roster restarted = Roster(2, saved.save()).with(numbered_offers(50), {});
    CHECK(restarted.section() == saved.section());
    CHECK(decode_health(restarted.with(numbered_offers(51), {}).health()).layout !=
          decode_health(saved.with(numbered_offers(51), {}).health()).layout);
}

TEST_CASE("Roster: registered instances do not lock attached ones out") {
    std::vector<Offer> attached;
    while (attached.size() < 10)
        attached.push_back({{{"web", std::to_string(attached.size())}, 80}});
    const std::vector<Offer> registered = numbered_offers(50);
    std::vector<Offer> all = registered;
    all.append_range(attached);

    SECTION("after a reboot, the attached ones get their tags back") {
        const Roster before = Roster().with(attached, {}).with(all, {});
        const Bytes saved = before.with(registered, {}).save();
        CHECK(Roster(2, saved).with(registered, {}).with(all, {}).tagged() == before.tagged());
    }
    SECTION("if the room is taken, they become extra and stay so") {
        const Roster roster = Roster().with(registered, {}).with(all, {});
        CHECK_FALSE(roster.is_extra({"web", "0"}));
        for (const Roster& each :
             {roster, roster.with(attached, {}), Roster(2, roster.save()).with(all, {})}) {
            CHECK(each.is_extra({"web", "9"}));
            CHECK(each.check_tags({}));
            CHECK(each.check_all({}));
        }
    }
}

TEST_CASE("Roster: a service keeps one tag through blue-green deploys on a full host") {
    Roster roster;
    const auto deploy = [&roster](std::vector<Offer> offers) {
        for (int i = 0; i < 40; ++i)
            offers.push_back({{{"other" + std::to_string(i)}, 80}});
        const Room room{.extra_instances = true};
        roster = roster.with(std::move(offers), room);
        CHECK(roster.check_all(room));
    };
    Offer active{{{"api", "blue"}, 80, true}};
    Offer standby{{{"api", "green"}, 81, true}};
    deploy({active});
    for (int round = 0; round < 4; ++round) {
        deploy({active, standby});
        CHECK(roster.is_extra(standby.tag.name));
        deploy({standby});
        CHECK_FALSE(roster.is_extra(standby.tag.name));
        std::swap(active, standby);
    }

    SECTION("an instance that is down does not take the tag of one that restarts") {
        standby.tag.up = false;
        deploy({active, standby});
        deploy({standby});
        deploy({active, standby});
        CHECK_FALSE(roster.is_extra(active.tag.name));
        CHECK(roster.is_extra(standby.tag.name));
    }
    SECTION("a renamed instance has priority over a new service") {
        deploy({Offer{{{"admin"}, 82}}, standby});
        CHECK_FALSE(roster.is_extra(standby.tag.name));
    }
}
