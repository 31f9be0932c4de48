#include "agent/platform/format/typography.h"

#include <catch2/catch.hpp>

using namespace muster;

TEST_CASE("dash_advice: shows the option with hyphens, and never its value") {
    for (const char* word : {"–node", "—node", "–-node", "-–node", "−−node", "–node=secret"}) {
        CHECK_THAT(format::dash_advice(word),
                   Catch::Contains("type --node ") && !Catch::Contains("secret"));
    }
    CHECK_THAT(format::dash_advice("–n"), Catch::Contains("type -n "));
    CHECK_THAT(format::dash_advice("—"), Catch::Contains("type - or -- "));
}

TEST_CASE("quote_advice: finds a curly quote where a shell's quote would start") {
    for (const char* word : {"“web”", "‘two", "role=„web“", "--tag=role=“web”"})
        CHECK_THAT(format::quote_advice(word), Catch::Contains("straight quotes"));
    CHECK(format::typography_advice({"“a”", "“b”"}).size() == 1);
}

TEST_CASE("typography_advice: accepts ordinary text, and everything after --") {
    CHECK(format::typography_advice({"", "-", "--node", "--Node", "9–17", "−5", "it’s", "a=–b",
                                     "“Yes,” she said", "– a note", "--", "–node", "“a”"})
              .empty());
}
