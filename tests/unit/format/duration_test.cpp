#include "agent/platform/format/duration.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace std::chrono_literals;

TEST_CASE("parse_duration: accepts common units and spellings") {
    const auto [text, expected] = GENERATE(table<std::string, Duration>({
        {"0", 0ns},
        {"0s", 0ns},
        {"1ns", 1ns},
        {"250us", 250us},
        {"500ms", 500ms},
        {"3s", 3s},
        {"2m", 2min},
        {"1h", 1h},
        {"30d", 720h},
        {"1h30m", 90min},
        {"1m1s1ms", 61001ms},
        {"1.5s", 1500ms},
        {"0.001s", 1ms},
        {".5h", 30min},
        {"1.25h", 75min},
        {"5min", 5min},
        {"5 min", 5min},
        {" 5m\r\n", 5min},
        {"1 Hour 30 MINUTES", 90min},
        {"10S", 10s},
        {"2w", 336h},
        {"250\xc2\xb5s", 250us},
        {"9223372036854775807ns", Duration::max()},
    }));
    INFO(text);
    const Result<Duration> parsed = format::parse_duration(text);
    REQUIRE(parsed);
    CHECK(*parsed == expected);
}

TEST_CASE("parse_duration: the error for invalid text gives examples") {
    const auto text = GENERATE(as<std::string>(), "", "s", "1x", "-1s", "1 1s", "1h30", "1.s.",
                               ".s", "1e3s", "9223372036854775808ns", "106752d", "99999999999h",
                               "9223372036s1000000000s", "1.0000001s", "1,5s", "1 month", "1ss");
    INFO(text);
    const Result<Duration> parsed = format::parse_duration(text);
    REQUIRE_FALSE(parsed);
    CHECK(parsed.error().text ==
          "'" + text + "' is not a duration (examples: 500ms, 3s, 2m, 1h or 1h30m)");
}

TEST_CASE("parse_duration: an ambiguous value is refused with the cause") {
    CHECK_THAT(format::parse_duration("5").error().text, Catch::Contains("it has no unit"));
    CHECK_THAT(format::parse_duration("5M").error().text, Catch::Contains("minutes or months"));
}

TEST_CASE("duration_to_string: the text parses back to the same duration") {
    const auto [duration, expected] = GENERATE(table<Duration, std::string>({
        {0ns, "0s"},
        {1ns, "1ns"},
        {500ms, "500ms"},
        {1500ms, "1s500ms"},
        {90min, "1h30m"},
        {720h, "720h"},
        {61s, "1m1s"},
    }));
    CHECK(format::duration_to_string(duration) == expected);
    CHECK(*format::parse_duration(expected) == duration);
}
