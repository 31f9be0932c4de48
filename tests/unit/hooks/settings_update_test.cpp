// Tests how hooks treat the update that announces a write to the shared settings.
#include "agent/features/history/settings_update.h"

#include <catch2/catch.hpp>
#include <optional>

#include "agent/features/data/tag.h"
#include "agent/features/history/overtaking.h"
#include "agent/features/hooks/filter.h"
#include "agent/features/hooks/leader/observation.h"
#include "tests/unit/hooks/support.h"

namespace muster::hooks {
namespace {

// Returns the tags of n2 after a write that gave the settings this root.
cluster::Tags after_write(data::Hash root, cluster::Tags tags = {{"muster", "1"}}) {
    tags[Bytes(data::settings_tag_name)] = data::encode_tag("n2", {.values = root});
    return tags;
}

history::Change tag_update(const cluster::Tags& before, const cluster::Tags& after) {
    history::Change update = change(history::Kind::MemberUpdate, "n2");
    update.from = update.to = history::MemberState::Alive;
    update.tags_before = encoded(before);
    update.tags = encoded(after);
    return update;
}

Filter update_filter() {
    Spec hook = spec("h");
    hook.on = *EventSet::parse("member-update");
    return *Filter::compile(hook, "n1");
}

TEST_CASE("Filter: an update that only announces settings runs no hook") {
    const cluster::Tags plain{{"muster", "1"}};
    for (const history::Change& update :
         {tag_update(plain, after_write(1)), tag_update(after_write(1), after_write(2)),
          tag_update(after_write(2), plain)}) {
        CHECK(history::only_announces_settings(update));
        CHECK_FALSE(update_filter().matches(update));
        CHECK_FALSE(observe(update, update_filter()));
    }
}

TEST_CASE("Filter: any other update runs a hook, also together with a write") {
    const Filter filter = update_filter();
    const auto runs_for = [&](const Bytes& key, const Bytes& value) {
        cluster::Tags tags = after_write(2);
        tags[key] = value;
        return filter.matches(tag_update(after_write(1), tags));
    };
    CHECK(runs_for("role", "web"));
    CHECK(runs_for(Bytes(data::tag_name), data::encode_tag("n2", {.values = 7})));
    CHECK(runs_for("muster", "1d"));
    CHECK(runs_for(Bytes(data::settings_tag_name), "a user's value"));

    history::Change move = tag_update(after_write(1), after_write(1));
    move.tags_before.reset();
    CHECK(filter.matches(move));
    history::Change cleared = tag_update(after_write(1), after_write(2));
    cleared.from = history::MemberState::Suspect;
    CHECK(filter.matches(cleared));
}

TEST_CASE("observe: hosts agree on an update whether or not they saw it together with a write") {
    const auto value_of = [](const cluster::Tags& tags) {
        const std::optional<Observation> seen =
            observe(tag_update({{"muster", "1"}}, tags), update_filter());
        REQUIRE(seen);
        return seen->value;
    };
    const cluster::Tags web{{"muster", "1"}, {"role", "web"}};
    CHECK(value_of(after_write(1, web)) == value_of(web));
    CHECK(value_of(after_write(1, {{"muster", "1"}, {"role", "db"}})) != value_of(web));
}

TEST_CASE("overtakes: an update that only announces settings leaves a letter current") {
    const cluster::Tags web{{"muster", "1"}, {"role", "web"}};
    const history::Change letter = tag_update({{"muster", "1"}}, web);
    history::Change later = tag_update(web, after_write(1, web));
    later.seq = letter.seq + 1;
    CHECK_FALSE(history::overtakes(later, letter));
    later.tags = encoded(after_write(1));
    CHECK(history::overtakes(later, letter));
}

}  // namespace
}  // namespace muster::hooks
