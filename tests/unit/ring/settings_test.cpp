#include "agent/core/ring/settings.h"

#include <catch2/catch.hpp>
#include <functional>

using namespace muster;
using namespace muster::ring;
using namespace std::chrono_literals;

namespace {

RawRingSettings named(const std::string& name) {
    RawRingSettings text;
    text.name = name;
    return text;
}

}  // namespace

TEST_CASE("RingSettings: the default ring includes all members") {
    const RingSettings ring;
    CHECK(ring.name == "default");
    CHECK(ring.placement == Placement{Algorithm::Vnodes, 448});
    CHECK(ring.replicas == 1);
    CHECK(ring.settle == 3s);
    CHECK(ring.tags.weight == "weight");
    CHECK(ring.tags.zone == "zone");
    CHECK(ring.matches_filter({}));
}

TEST_CASE("RingSettings: every setting can be configured") {
    RawRingSettings text = named("cache-1.eu_A");
    text.filter = {{{"role", "cache"}, {"dc", "eu"}}};
    text.vnodes = "160";
    text.replicas = "3";
    text.zone_tag = "rack";
    text.weight_tag = "cores";
    text.settle = 0s;
    const auto ring = settings_of(text);
    REQUIRE(ring);
    CHECK(ring->name == "cache-1.eu_A");
    CHECK(ring->filter == cluster::Tags{{"role", "cache"}, {"dc", "eu"}});
    CHECK(ring->placement == Placement{Algorithm::Vnodes, 160});
    CHECK(ring->replicas == 3);
    CHECK(ring->tags.zone == "rack");
    CHECK(ring->tags.weight == "cores");
    CHECK(ring->settle == 0s);

    text.vnodes.reset();
    text.algorithm = "rendezvous";
    const auto scores = settings_of(text);
    REQUIRE(scores);
    CHECK(scores->placement == Placement{Algorithm::Rendezvous, 0});
}

TEST_CASE("RingSettings: an error names the invalid key and the valid values") {
    using Change = std::function<void(RawRingSettings&)>;
    const std::string name_words =
        "' is not valid (use 1 to 64 ASCII letters, digits, '-', '_' or '.')";
    const auto [change, expected] = GENERATE_COPY(table<Change, std::string>({
        {[](RawRingSettings& t) { t.name.reset(); }, "a [[ring]] needs a name"},
        {[](RawRingSettings& t) { t.name = ""; }, "ring '': name: '" + name_words},
        {[](RawRingSettings& t) { t.name = "a b"; }, "ring 'a b': name: 'a b" + name_words},
        {[](RawRingSettings& t) { t.name = std::string(65, 'x'); },
         "ring '" + std::string(65, 'x') + "': name: '" + std::string(65, 'x') + name_words},
        {[](RawRingSettings& t) { t.filter = {{{"", "x"}}}; },
         "ring 'r': filter: a tag needs a name"},
        {[](RawRingSettings& t) { t.filter = {{{"a", "x"}, {"a", "y"}}}; },
         "ring 'r': filter: the tag 'a' appears twice"},
        {[](RawRingSettings& t) { t.algorithm = "maglev"; },
         "ring 'r': algorithm: 'maglev' is not an algorithm (vnodes or rendezvous)"},
        {[](RawRingSettings& t) { t.vnodes = "0"; },
         "ring 'r': vnodes: '0' is not valid (use an integer from 1 to 65536)"},
        {[](RawRingSettings& t) { t.vnodes = "65537"; },
         "ring 'r': vnodes: '65537' is not valid (use an integer from 1 to 65536)"},
        {[](RawRingSettings& t) { t.vnodes = "4x"; },
         "ring 'r': vnodes: '4x' is not valid (use an integer from 1 to 65536)"},
        {[](RawRingSettings& t) { t.algorithm = "rendezvous", t.vnodes = "448"; },
         "ring 'r': vnodes: rendezvous has no virtual nodes: remove this key, or use algorithm = "
         "\"vnodes\""},
        {[](RawRingSettings& t) { t.replicas = "-1"; },
         "ring 'r': replicas: '-1' is not valid (use an integer from 1 to 64)"},
        {[](RawRingSettings& t) { t.replicas = "65"; },
         "ring 'r': replicas: '65' is not valid (use an integer from 1 to 64)"},
        {[](RawRingSettings& t) { t.zone_tag = ""; }, "ring 'r': zone_tag: a tag needs a name"},
        {[](RawRingSettings& t) { t.weight_tag = ""; }, "ring 'r': weight_tag: a tag needs a name"},
        {[](RawRingSettings& t) { t.weight_tag = "zone"; },
         "ring 'r': weight_tag: 'zone' must differ from zone_tag"},
        {[](RawRingSettings& t) { t.settle = 61s; }, "ring 'r': settle: must be from 0s to 1m"},
        {[](RawRingSettings& t) { t.settle = -1ns; }, "ring 'r': settle: must be from 0s to 1m"},
    }));
    RawRingSettings text = named("r");
    change(text);
    std::string_view invalid_key;
    const auto ring = settings_of(text, &invalid_key);
    REQUIRE_FALSE(ring);
    CHECK(ring.error().text == expected);
    if (text.name)
        CHECK_THAT(ring.error().text, Catch::Contains("': " + std::string(invalid_key) + ": "));
}
