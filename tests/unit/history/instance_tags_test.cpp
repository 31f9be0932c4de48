#include "agent/features/history/instance_tags.h"

#include <catch2/catch.hpp>

#include "agent/features/services/published.h"
#include "agent/features/services/roster.h"

using namespace muster;

namespace {

// The instance tags of a member's instances of "db", by ID.
using TagsById = std::map<Bytes, std::vector<Bytes>>;
using Texts = std::vector<std::string>;

// Shows the member to `tracker`, and returns texts such as "db.a +primary".
Texts tag_changes(history::InstanceTagTracker& tracker, const TagsById& instances) {
    std::vector<services::Offer> offers;
    for (const auto& [id, tags] : instances)
        offers.push_back({{{"db", id}, 5432, true}, {tags}, true});
    const services::Roster roster = services::Roster().with(offers, {});
    const Bytes meta = *cluster::encode_tags(services::reserved_tags(roster.tagged()));
    const data::Section section{data::State::Current,
                                std::make_shared<const Bytes>(roster.section())};
    const services::Host host{
        .name = "n1",
        .endpoint = *Endpoint::parse("10.0.0.1", 1),
        .tags = meta,
        .published = std::make_shared<const services::Published>(
            services::Published().updated({.services = section, .health = roster.health()}))};
    Texts texts;
    for (const history::Change& change : tracker.update(host))
        texts.push_back(change.payload + " " + change.cause);
    return texts;
}

}  // namespace

TEST_CASE("InstanceTagTracker: only an instance that was seen before has an event") {
    history::InstanceTagTracker tracker;
    CHECK(tag_changes(tracker, {{"a", {"replica"}}, {"b", {}}}).empty());
    CHECK(tag_changes(tracker, {{"a", {"primary"}}, {"b", {"replica"}}, {"c", {"replica"}}}) ==
          Texts{"db.a +primary -replica", "db.b +replica"});
    CHECK(tag_changes(tracker, {{"a", {"primary"}}}).empty());
    CHECK(tag_changes(tracker, {{"a", {"primary"}}, {"c", {"canary"}}}).empty());
    tracker.forget("n1");
    CHECK(tag_changes(tracker, {{"a", {"replica"}}}).empty());
}

TEST_CASE("InstanceTagTracker: extra instances have events too") {
    history::InstanceTagTracker tracker;
    TagsById instances;
    for (int id = 100; id < 300; ++id)
        instances[std::to_string(id)] = {"old"};
    CHECK(tag_changes(tracker, instances).empty());
    for (auto& [id, tags] : instances)
        tags = {"new"};
    const Texts texts = tag_changes(tracker, instances);
    REQUIRE(texts.size() == 200);
    CHECK(texts.back() == "db.299 +new -old");
}
