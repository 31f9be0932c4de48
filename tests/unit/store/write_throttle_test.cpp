#include "agent/storage/store/write_throttle.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace std::chrono_literals;

namespace {

constexpr TimePoint t{1000s};

}  // namespace

TEST_CASE("WriteThrottle: the first write is immediate, the next 500 ms after its start") {
    store::WriteThrottle pace;
    CHECK(pace.due() == never);
    pace.mark_dirty(t);
    CHECK(pace.due() == t);
    pace.on_start(t + 10ms);
    CHECK(pace.due() == never);
    CHECK(pace.in_progress());
    pace.on_success(t + 20ms);
    CHECK(pace.due() == never);
    pace.mark_dirty(t + 30ms);
    pace.mark_dirty(t + 40ms);
    CHECK(pace.due() == t + 510ms);
    pace.on_start(t + 510ms);
    pace.on_success(t + 520ms);
    // After an idle period, a write is due immediately again.
    pace.mark_dirty(t + 9s);
    CHECK(pace.due() == t + 9s);
}

TEST_CASE("WriteThrottle: a change during a write waits until that write completes") {
    store::WriteThrottle pace;
    pace.mark_dirty(t);
    pace.on_start(t);
    pace.mark_dirty(t + 100ms);
    CHECK(pace.due() == never);
    SECTION("fast write") {
        pace.on_success(t + 200ms);
        CHECK(pace.due() == t + 500ms);
    }
    SECTION("slow write") {
        pace.on_success(t + 30s);
        CHECK(pace.due() == t + 30s);
    }
}

TEST_CASE("WriteThrottle: retries a failure as a full write, with backoff") {
    store::WriteThrottle pace;
    pace.mark_dirty(t);
    TimePoint now = t;
    Duration wait{};
    for (const Duration expected : {1s, 2s, 4s, 8s, 16s, 32s, 60s, 60s}) {
        pace.on_start(now);
        pace.on_failure(now);
        wait = pace.due() - now;
        CHECK(wait == expected);
        CHECK(pace.needs_full_write());
        pace.mark_dirty(now);
        CHECK(pace.due() == now + expected);
        now = pace.due();
    }
    pace.on_start(now);
    pace.on_success(now);
    CHECK_FALSE(pace.needs_full_write());
    pace.on_start(now);
    CHECK(pace.needs_full_write());  // stays set until the write succeeds
    pace.on_success(now);
    CHECK_FALSE(pace.needs_full_write());
    CHECK(pace.due() == never);
    pace.mark_dirty(now + 1s);
    pace.on_start(now + 1s);
    pace.on_failure(now + 1s);
    CHECK(pace.due() == now + 2s);
}

TEST_CASE("WriteThrottle: a deferred change is written after the limit, or with the next write") {
    store::WriteThrottle throttle;
    throttle.defer(t);
    throttle.defer(t + 3s);
    CHECK(throttle.due() == t + 15s);
    throttle.mark_dirty(t + 4s);
    CHECK(throttle.due() == t + 4s);
    throttle.on_start(t + 4s);
    SECTION("nothing remains after that write") {
        throttle.on_success(t + 5s);
        CHECK(throttle.due() == never);
    }
    SECTION("a change during that write waits for its end") {
        throttle.defer(t + 5s);
        CHECK(throttle.due() == never);
        throttle.on_success(t + 6s);
        CHECK(throttle.due() == t + 20s);
    }
}
