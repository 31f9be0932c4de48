#include "agent/platform/format/suggest.h"

#include <catch2/catch.hpp>

TEST_CASE("edit_distance: counts substitutions, insertions, deletions and transpositions") {
    struct Row {
        const char* a;
        const char* b;
        std::size_t distance;
    };
    const auto row = GENERATE(values<Row>({
        {"", "", 0},
        {"bind", "bind", 0},
        {"", "bind", 4},
        {"bind", "", 4},
        {"bind", "bond", 1},
        {"bind", "binds", 1},
        {"bind", "ind", 1},
        {"bind", "bnid", 1},
        {"probe_intervall", "probe_interval", 1},
        {"kitten", "sitting", 3},
    }));
    CAPTURE(row.a, row.b);
    CHECK(muster::format::edit_distance(row.a, row.b) == row.distance);
    CHECK(muster::format::edit_distance(row.b, row.a) == row.distance);
}

TEST_CASE("check_has_value: detects a flag taken as the previous flag's value") {
    const std::vector<std::string> arguments{"--join", "--voter", "--tag=--a", "--node", "n1"};
    CHECK(muster::format::check_has_value(arguments, "--join", {"--voter"}).error().text ==
          "--join has no value before --voter (to use that as the value, write --join=--voter)");
    CHECK(muster::format::check_has_value(arguments, "--tag", {"--a"}).has_value());
    CHECK(muster::format::check_has_value(arguments, "--node", {"n1"}).has_value());
}

TEST_CASE("whole_number_error: accepts only digits") {
    CHECK(muster::format::whole_number_error("0").empty());
    CHECK(muster::format::whole_number_error("18446744073709551615").empty());
    for (const char* text : {"", "-1", "x", "1.5", "1e3", "+1", "1 1"}) {
        CHECK(muster::format::whole_number_error(text) ==
              "'" + std::string(text) + "' is not a non-negative integer");
    }
}

TEST_CASE("closest_match: suggests the nearest word only if it is similar") {
    const std::vector<std::string> words{"bind", "node", "probe_interval", "probe_timeout"};
    CHECK(muster::format::closest_match("bnid", words) == "bind");
    CHECK(muster::format::closest_match("probe_intervall", words) == "probe_interval");
    CHECK(muster::format::closest_match("probe_time_out", words) == "probe_timeout");
    CHECK(muster::format::closest_match("colour", words).empty());
    CHECK(muster::format::closest_match("x", words).empty());
    CHECK(muster::format::closest_match("", words).empty());
}
