#include "agent/core/cluster/reconnect/backoff.h"

#include <catch2/catch.hpp>

#include "tests/unit/cluster/support.h"

using namespace muster;
using namespace muster::cluster;
using namespace muster::cluster::test;

TEST_CASE("retry_interval: doubles per attempt and scales with live members, up to the maximum") {
    const auto [tries, alive, interval] = GENERATE(table<unsigned, std::size_t, Duration>({
        {0, 0, 2s},
        {0, 1, 2s},
        {1, 1, 4s},
        {2, 1, 8s},
        {10, 1, 2048s},
        {11, 1, 1h},
        {1000000, 1, 1h},
        {0, 5, 10s},
        {3, 5, 80s},
        {0, 1000, 2000s},
        {1, 1000, 1h},
        {0, 1800, 1h},
        {0, 1799, 3598s},
        {0, 100000, 1h},
        {4000000000, 9, 1h},
    }));
    CHECK(retry_interval({.first = 2s, .max = 1h}, tries, alive) == interval);
}

TEST_CASE("apply_jitter: half and full jitter shorten the interval within their ranges") {
    CHECK(apply_jitter(1h, 0) == 1h);
    CHECK(apply_jitter(65536s, 32768) == 32768s);
    CHECK(apply_jitter(2s, 65535) > 0s);
    Random random(7);
    int early = 0;
    for (int i = 0; i < 1000; ++i) {
        REQUIRE(apply_jitter(1h, draw_half_jitter(random)) > 30min);
        const Duration interval = apply_jitter(1h, draw_full_jitter(random));
        REQUIRE(interval > 0s);
        REQUIRE(interval <= 1h);
        early += interval < 15min ? 1 : 0;
    }
    CHECK(early > 200);
    CHECK(early < 300);
}
