#include "agent/platform/log/rate_limiter.h"

#include <catch2/catch.hpp>
#include <vector>

#include "swim/base/notice.h"

using namespace muster;
using namespace std::chrono_literals;

namespace {

constexpr TimePoint start{1000s};

}  // namespace

TEST_CASE("RateLimiter: admits a burst per window and counts suppressed messages") {
    RateLimiter limit;
    for (std::uint64_t i = 0; i < RateLimiter::burst; ++i)
        CHECK(limit.admit(start, "crc") == 0U);
    for (int i = 0; i < 7; ++i)
        CHECK_FALSE(limit.admit(start + RateLimiter::window - 1ns, "crc"));
    CHECK(limit.admit(start + RateLimiter::window, "crc") == 7U);
    CHECK(limit.admit(start + RateLimiter::window, "crc") == 0U);
}

TEST_CASE("RateLimiter: limits each kind separately") {
    RateLimiter limit;
    while (limit.admit(start, "crc")) {
    }
    CHECK(limit.admit(start, "label") == 0U);
}

TEST_CASE("RateLimiter: kinds beyond the maximum share one limit") {
    RateLimiter limit;
    std::size_t said = 0;
    for (std::size_t i = 0; i < 10000; ++i)
        said += limit.admit(start, "kind " + std::to_string(i)) ? 1U : 0U;
    CHECK(said == RateLimiter::max_kinds + RateLimiter::burst);
    // Expired kinds free their slots.
    const TimePoint later = start + RateLimiter::window;
    for (std::uint64_t i = 0; i < RateLimiter::burst; ++i)
        CHECK(limit.admit(later, "crc") == 0U);
    CHECK(limit.admit(later, "label") == 0U);
}

TEST_CASE("Notice: the kind depends on the source line and the topic, not on the text") {
    const auto kind_of = [](const char* text, const char* topic) {
        return Notice(Notice::Level::Warning, text, topic).kind();
    };
    CHECK(kind_of("cannot join web-a", "") == kind_of("cannot join 10.0.0.2:7946", ""));
    CHECK(kind_of("text", "one") != kind_of("text", "other"));
    std::vector<Notice> notices;
    notices.push_back({Notice::Level::Warning, "text"});
    notices.push_back({Notice::Level::Warning, "text"});
    const LogFn write = [&](const Notice& notice) { notices.push_back(notice); };
    write(Notice::Level::Warning, "text");
    write(Notice::Level::Warning, "text");
    CHECK(notices.at(0).kind() != notices.at(1).kind());
    CHECK(notices.at(2).kind() != notices.at(3).kind());
}
