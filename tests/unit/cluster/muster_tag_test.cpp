#include "agent/core/cluster/tags/muster_tag.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace muster::cluster;

TEST_CASE("MusterTag: identifies musterd agents and whether they are drained") {
    struct Given {
        const char* text;
        bool marked, drained;
    };
    const Given given = GENERATE(values<Given>({
        {"1", true, false},
        {"1d", true, true},
        {"1v01234567c89abcdefn3p100", true, false},
        {"1v01234567c89abcdefn3p100d", true, true},
        // The priority is decimal. A hexadecimal digit `d` is not the drained flag.
        {"1v01234567c89abcded", true, false},
        {"1v01234567c89abcdedn3pd", true, false},
        {"1x", true, false},
        {"1dd", true, false},
        {"2d", true, false},
        {"d", true, false},
        {"", false, false},
    }));
    CAPTURE(given.text);
    const Tags tags{{"muster", given.text}, {"role", "web"}};
    CHECK(has_muster_tag(tags) == given.marked);
    CHECK(is_drained(tags) == given.drained);
}

TEST_CASE("MusterTag: a Serf agent has no muster tag and is never drained") {
    CHECK_FALSE(has_muster_tag({{"role", "muster"}}));
    CHECK_FALSE(is_drained({{"role", "1d"}}));
}

TEST_CASE("MusterTag: round-trips through the metadata") {
    const Bytes mark = GENERATE(Bytes("1"), Bytes("1v01234567c89abcdefn3p0"));
    for (const bool drained : {false, true}) {
        const auto meta = encode_local_meta({{"role", "web"}}, mark, drained);
        REQUIRE(meta);
        const Tags tags = decode_tags(*meta);
        CHECK(tags.at("role") == "web");
        CHECK(has_muster_tag(tags));
        CHECK(is_drained(tags) == drained);
    }
}

TEST_CASE("MusterTag: draining does not change which tags fit") {
    std::size_t most = 0;
    for (std::size_t size = 480; size < 512; ++size) {
        const Tags tags{{"t", Bytes(size, 'x')}};
        const auto plain = encode_local_meta(tags, plain_muster_tag, /*drained=*/false);
        CHECK(plain.has_value() ==
              encode_local_meta(tags, plain_muster_tag, /*drained=*/true).has_value());
        most = plain ? size : most;
    }
    CHECK(most > 480);
    CHECK(most < 511);
}
