#include "agent/frontends/api/protocol/time_spec.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace muster::api;

namespace {

constexpr std::int64_t second = 1'000'000'000;
// 2026-01-31T03:12:07Z
constexpr std::int64_t noted = 1'769'829'127 * second;
constexpr std::int64_t now = noted + 1000 * second;

}  // namespace

TEST_CASE("parse_time_spec: an integer is a change number") {
    const auto [text, seq] = GENERATE(table<const char*, std::uint64_t>({
        {"0", 0},
        {"1", 1},
        {"1234", 1234},
        {"2026", 2026},
        {"18446744073709551615", 18446744073709551615U},
    }));
    CAPTURE(text);
    const auto moment = parse_time_spec(text, now);
    REQUIRE(moment);
    CHECK(moment->seq == seq);
    CHECK(moment->wall_ns == 0);
}

TEST_CASE("parse_time_spec: a duration counts back from now") {
    const auto [text, wall_ns] = GENERATE(table<const char*, std::int64_t>({
        {"0s", now},
        {"10m", now - 600 * second},
        {"1h30m", now - 5400 * second},
        {"2d", now - 2 * 86'400 * second},
        {"1.5s", now - 3 * second / 2},
        {"1ns", now - 1},
        {"36500d", now - 86'400 * (36'500 * second)},  // before 1970
    }));
    CAPTURE(text);
    const auto moment = parse_time_spec(text, now);
    REQUIRE(moment);
    CHECK_FALSE(moment->seq);
    CHECK(moment->wall_ns == wall_ns);
}

TEST_CASE("parse_time_spec: accepts common timestamp forms, and defaults to UTC") {
    const auto [text, wall_ns] = GENERATE(table<const char*, std::int64_t>({
        {"2026-01-31T03:12:07Z", noted},
        {"2026-01-31t03:12:07z", noted},
        {"2026-01-31 03:12:07", noted},
        {"2026-01-31T03:12:07", noted},
        {"2026-01-31 03:12", noted - 7 * second},
        {"2026-01-31T03:12Z", noted - 7 * second},
        {"2026-01-31T03:12+00:00", noted - 7 * second},
        {"2026-01-31T03:12:07.5Z", noted + second / 2},
        {"2026-01-31T03:12:07.120", noted + 120'000'000},
        {"2026-01-31T03:12:07.123456789Z", noted + 123'456'789},
        {"2026-01-31T03:12:07.1234567899999Z", noted + 123'456'789},
        {"2026-01-31T04:12:07+01:00", noted},
        {"2026-01-30T21:42:07-05:30", noted},
        {"2026-01-31T03:12:07-00:00", noted},
        {"1970-01-01T00:00:00Z", 0},
        {"1970-01-01T00:00:00+01:00", -3600 * second},
        {"2024-02-29T00:00Z", 1'709'164'800 * second},
        {"2016-12-31T23:59:60Z", 1'483'228'800 * second},  // a leap second rolls over
        {"2200-12-31T23:59:59Z", 7'289'654'399 * second},
    }));
    CAPTURE(text);
    const auto moment = parse_time_spec(text, std::max(now, wall_ns));
    REQUIRE(moment);
    CHECK_FALSE(moment->seq);
    CHECK(moment->wall_ns == wall_ns);
}

TEST_CASE("parse_time_spec: rejects a future time with a hint about time zones") {
    CHECK(parse_time_spec("2026-01-31 03:29:47", now));  // a minute ahead
    const auto moment = parse_time_spec("2026-01-31 04:12", now);
    REQUIRE_FALSE(moment);
    CHECK(moment.error().text ==
          "'2026-01-31 04:12' is in the future: it is now 2026-01-31T03:28:47.000Z (times without "
          "a zone are UTC)");
}

TEST_CASE("parse_time_spec: the error for an invalid time lists the accepted forms") {
    const auto* const text = GENERATE(values<const char*>({
        "",
        " ",
        "-1",
        "+1",
        "1.5",
        "18446744073709551616",
        "-10m",
        "10x",
        "3m-1s",
        "300000000d",
        "2026-01-31T",
        "2026-01-31T03",
        "2026-01-31T03:1",
        "2026-01-31T03:12:",
        "2026-01-31T03:12:7",
        "2026-01-31T03:12:07.",
        "2026-01-31T03:12:07.Z",
        "2026-01-31T03:12.5",
        "2026-01-31T03:12:07ZZ",
        "2026-01-31T03:12:07+1:00",
        "2026-01-31T03:12:07+24:00",
        "2026-01-31T03:12:07+01:60",
        "2026-01-31T03:12:07+01:00Z",
        "2026-01-31  03:12",
        "2026-1-31T03:12",
        "2026-01-31T24:00",
        "2026-01-31T03:60",
        "2026-01-31T03:12:61",
        "2026-02-29T00:00",
        "2026-04-31T00:00",
        "2026-13-01T00:00",
        "2026-00-01T00:00",
        "2026-01-00T00:00",
        "1969-12-31T23:59",
        "2201-01-01T00:00",
        "2026/01/31 03:12",
        "01/02/2026",
        "03:12 CET",
        "3:12pm",
        "5M ago",
    }));
    CAPTURE(text);
    const auto moment = parse_time_spec(text, now);
    REQUIRE_FALSE(moment);
    CHECK(moment.error().text ==
          "invalid time '" + std::string(text) +
              "': use a change number, a duration (10m), a date (2026-01-31), a time of day "
              "(03:12) or a timestamp (2026-01-31T03:12:07Z)");
}

TEST_CASE("parse_time_spec: accepts dates, times of day and common zone forms") {
    constexpr std::int64_t midnight = noted - (3 * 3600 + 12 * 60 + 7) * second;
    const auto [text, wall_ns, assumes_utc] = GENERATE_COPY(table<const char*, std::int64_t, bool>({
        {"2026-01-31", midnight, true},
        {"Today", midnight, true},
        {"yesterday 03:12:07", noted - 86'400 * second, true},
        {"3:12:07", noted, true},
        {" 03:12Z\n", noted - 7 * second, false},
        {"22:12:07-05:00", noted, false},  // it is still 30 January there
        {"2026-01-31 04:12:07 +0100", noted, false},
        {"2026-01-31 04:12:07+01", noted, false},
        {"2026-01-31 03:12:07 UTC", noted, false},
        {"10 min ago", now - 600 * second, false},
        {"now", now, false},
    }));
    CAPTURE(text);
    const auto time = parse_time_spec(text, now);
    REQUIRE(time);
    CHECK(time->wall_ns == wall_ns);
    CHECK(time->assumes_utc == assumes_utc);
}

TEST_CASE("parse_range_end: takes no change number, and only the end may be in the future") {
    CHECK(parse_range_end("0", now, RangeEnd::Since)->wall_ns == now);
    CHECK_THAT(parse_range_end("12", now, RangeEnd::Since).error().text,
               Catch::EndsWith("not a change number"));
    CHECK_THAT(parse_range_end("23:00", now, RangeEnd::Since).error().text,
               Catch::Contains("is in the future"));
    CHECK(parse_range_end("23:00", now, RangeEnd::Until));
}
