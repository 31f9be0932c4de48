#include "agent/core/ring/config.h"

#include <catch2/catch.hpp>
#include <functional>

using namespace muster;
using namespace muster::ring;
using namespace std::chrono_literals;

namespace {

RawRingConfig named(const std::string& name) {
    RawRingConfig text;
    text.name = name;
    return text;
}

}  // namespace

TEST_CASE("RingConfig: the default ring includes all members") {
    const RingConfig ring;
    CHECK(ring.name == "default");
    CHECK(ring.placement == Placement{Algorithm::Vnodes, 448});
    CHECK(ring.replicas == 1);
    CHECK(ring.settle == 3s);
    CHECK(ring.tags.weight == "weight");
    CHECK(ring.tags.zone == "zone");
    CHECK(ring.matches_filter({}));
}

TEST_CASE("RingConfig: every setting can be configured") {
    RawRingConfig text = named("cache-1.eu_A");
    text.filter = {{{"role", "cache"}, {"dc", "eu"}}};
    text.vnodes = "160";
    text.replicas = "3";
    text.zone_tag = "rack";
    text.weight_tag = "cores";
    text.settle = 0s;
    const auto ring = parse_config(text);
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
    const auto scores = parse_config(text);
    REQUIRE(scores);
    CHECK(scores->placement == Placement{Algorithm::Rendezvous, 0});
}

TEST_CASE("RingConfig: an error names the invalid key and the valid values") {
    using Change = std::function<void(RawRingConfig&)>;
    const std::string name_words =
        "' is not valid (use 1 to 64 ASCII letters, digits, '-', '_' or '.')";
    const auto [change, expected] = GENERATE_COPY(table<Change, std::string>({
        {[](RawRingConfig& t) { t.name.reset(); }, "a [[ring]] needs a name"},
        {[](RawRingConfig& t) { t.name = ""; }, "ring '': name: '" + name_words},
        {[](RawRingConfig& t) { t.name = "a b"; }, "ring 'a b': name: 'a b" + name_words},
        {[](RawRingConfig& t) { t.name = std::string(65, 'x'); },
         "ring '" + std::string(65, 'x') + "': name: '" + std::string(65, 'x') + name_words},
        {[](RawRingConfig& t) { t.filter = {{{"", "x"}}}; },
         "ring 'r': filter: a tag needs a name"},
        {[](RawRingConfig& t) { t.filter = {{{"a", "x"}, {"a", "y"}}}; },
         "ring 'r': filter: the tag 'a' appears twice"},
        {[](RawRingConfig& t) { t.algorithm = "maglev"; },
         "ring 'r': algorithm: 'maglev' is not an algorithm (vnodes or rendezvous)"},
        {[](RawRingConfig& t) { t.vnodes = "0"; },
         "ring 'r': vnodes: '0' is not valid (use an integer from 1 to 65536)"},
        {[](RawRingConfig& t) { t.vnodes = "65537"; },
         "ring 'r': vnodes: '65537' is not valid (use an integer from 1 to 65536)"},
        {[](RawRingConfig& t) { t.vnodes = "4x"; },
         "ring 'r': vnodes: '4x' is not valid (use an integer from 1 to 65536)"},
        {[](RawRingConfig& t) { t.algorithm = "rendezvous", t.vnodes = "448"; },
         "ring 'r': vnodes: rendezvous has no virtual nodes: remove this key, or use algorithm = "
         "\"vnodes\""},
        {[](RawRingConfig& t) { t.replicas = "-1"; },
         "ring 'r': replicas: '-1' is not valid (use an integer from 1 to 64)"},
        {[](RawRingConfig& t) { t.replicas = "65"; },
         "ring 'r': replicas: '65' is not valid (use an integer from 1 to 64)"},
        {[](RawRingConfig& t) { t.zone_tag = ""; }, "ring 'r': zone_tag: a tag needs a name"},
        {[](RawRingConfig& t) { t.weight_tag = ""; }, "ring 'r': weight_tag: a tag needs a name"},
        {[](RawRingConfig& t) { t.weight_tag = "zone"; },
         "ring 'r': weight_tag: 'zone' must differ from zone_tag"},
        {[](RawRingConfig& t) { t.settle = 61s; }, "ring 'r': settle: must be from 0s to 1m"},
        {[](RawRingConfig& t) { t.settle = -1ns; }, "ring 'r': settle: must be from 0s to 1m"},
    }));
    RawRingConfig text = named("r");
    change(text);
    std::string_view invalid_key;
    const auto ring = parse_config(text, &invalid_key);
    REQUIRE_FALSE(ring);
    CHECK(ring.error().text == expected);
    if (text.name)
        CHECK_THAT(ring.error().text, Catch::Contains("': " + std::string(invalid_key) + ": "));
}
