#include "agent/frontends/api/protocol/member_filter.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace muster::api;
using Matching = MemberFilter::Matching;
using Catch::Matchers::Contains;

namespace {

bool name_matches(const Bytes& expression, BytesView name, Matching matching) {
    const auto filter = MemberFilter::compile({.name = expression}, matching);
    REQUIRE(filter);
    return filter->matches(name, "alive", {});
}

}  // namespace

TEST_CASE("MemberFilter: Serf mode anchors without grouping; full mode matches the whole text") {
    const auto [expression, name, serf, whole] =
        GENERATE(table<const char*, const char*, bool, bool>({
            {"node-.*", "node-a", true, true},
            {"node", "node-a", false, false},
            {"alive|left", "alive-not", true, false},
            {"alive|left", "not-left", true, false},
            {"alive|left", "left", true, true},
            {"a|b", "c", false, false},
            {"(?i)NODE-A", "node-a", true, true},
            {"", "anything", true, true},
        }));
    CAPTURE(expression, name);
    CHECK(name_matches(expression, name, Matching::Serf) == serf);
    CHECK(name_matches(expression, name, Matching::Full) == whole);
}

TEST_CASE("MemberFilter: an absent tag is matched as an empty value") {
    const auto matches = [](const cluster::Tags& wanted, const cluster::Tags& tags) {
        return MemberFilter::compile({.tags = wanted}, Matching::Full)->matches("n", "alive", tags);
    };
    CHECK(matches({{"role", "web|db"}}, {{"role", "db"}}));
    CHECK_FALSE(matches({{"role", "web|db"}}, {{"role", "cache"}}));
    CHECK_FALSE(matches({{"role", "web"}}, {}));
    CHECK(matches({{"role", ""}}, {}));
    CHECK(matches({{"role", ".*"}}, {}));
    CHECK_FALSE(matches({{"role", "web"}, {"dc", "east"}}, {{"role", "web"}}));
}

TEST_CASE("MemberFilter: each invalid UTF-8 byte matches as one character") {
    CHECK(name_matches("a.b",
                       "a\xff"
                       "b",
                       Matching::Full));
    CHECK(name_matches("a..b",
                       "a\xff\xfe"
                       "b",
                       Matching::Full));
    CHECK_FALSE(name_matches("a.b",
                             "a\xff\xfe"
                             "b",
                             Matching::Full));
}

TEST_CASE("MemberFilter: an invalid regex is an error that quotes it") {
    const auto error = [](const FilterRequest& request, Matching matching) {
        const auto filter = MemberFilter::compile(request, matching);
        REQUIRE_FALSE(filter);
        return filter.error().text;
    };
    CHECK(error({.status = "("}, Matching::Full) ==
          "the regex for the status, '(', is not valid: missing ): (");
    CHECK_THAT(error({.tags = {{"ro\x1b"
                                "le",
                                "*"}}},
                     Matching::Full),
               Contains("tag 'ro\\x1ble', '*', is not valid"));
    CHECK_THAT(error({.name = "a)(b"}, Matching::Full), Contains("is not valid"));
    CHECK_THAT(error({.name = "[[:bogus:]]"}, Matching::Serf), Contains("is not valid"));
}

TEST_CASE("MemberFilter: expressions are limited in length, number and complexity") {
    CHECK(MemberFilter::compile({.name = Bytes(1024, 'a')}, Matching::Serf));
    CHECK(MemberFilter::compile({.name = Bytes(1025, 'a')}, Matching::Serf).error().text ==
          "the regex for the name has 1025 bytes, the limit is 1024");
    CHECK_FALSE(MemberFilter::compile({.name = "((a{100}){100}){100}"}, Matching::Serf));
    CHECK(
        MemberFilter::compile({.name = "(\\pL{50}){20}"}, Matching::Full).error().text ==
        "the regex for the name, '(\\pL{50}){20}', is too complex (avoid large repetition counts)");
    CHECK(MemberFilter::compile({.name = ".{0,100}\\pL+"}, Matching::Full));
    CHECK(name_matches(".{1,1000}", "web", Matching::Full));
    CHECK(name_matches("\\pL{3,10}", "web", Matching::Full));
    FilterRequest heavy;
    for (int i = 0; i < 8; ++i)
        heavy.tags["tag" + std::to_string(i)] = ".{1,1000}";
    CHECK_THAT(MemberFilter::compile(heavy, Matching::Full).error().text, Contains("in total"));
    FilterRequest many;
    for (int i = 0; i < 17; ++i)
        many.tags["tag" + std::to_string(i)] = "x";
    CHECK(MemberFilter::compile(many, Matching::Serf).error().text ==
          "the filter has 17 tags, and the limit is 16");
}

TEST_CASE("MemberFilter: a pathological regex does not cause exponential backtracking") {
    CHECK_FALSE(name_matches("(a*)*b", Bytes(10'000, 'a'), Matching::Full));
    CHECK_FALSE(name_matches("(a|a)*b", Bytes(10'000, 'a'), Matching::Full));
}
