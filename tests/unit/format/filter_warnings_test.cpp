#include "agent/platform/format/filter_warnings.h"

#include <catch2/catch.hpp>

using namespace muster;

TEST_CASE("wildcard_warning: suggests the regex for a shell pattern") {
    const auto [pattern, meant] = GENERATE(table<std::string, std::string>({
        {"web-*", "web-.*"},
        {"web*|db.*", "web.*|db.*"},
        {"(web|db)-*", "(web|db)-.*"},
        {"web*.example.com", "web.*.example.com"},
        {"web-?", "web-."},
        {"*mail*", ".*mail.*"},
        {"web*|*db", "web.*|.*db"},
        {"(*web|?b)", "(.*web|.b)"},
    }));
    CHECK_THAT(format::wildcard_warning(pattern), Catch::Contains("did you mean '" + meant + "'"));
}

TEST_CASE("wildcard_warning: the regex starts after a key, but not after any other equals sign") {
    CHECK_THAT(format::wildcard_warning("jobs=*mail*", 5), Catch::Contains("'jobs=.*mail.*'?"));
    CHECK(format::wildcard_warning("k=v>=?1", 2).empty());
    CHECK(format::wildcard_warning("debug=?1").empty());
}

TEST_CASE("member_regex_warning: reports a list, and accepts ordinary regexes") {
    CHECK_THAT(format::member_regex_warning("n1, n2"), Catch::Contains("separate names with |"));
    for (const char* regex : {"", "web-1", "web-.*", ".*?", "n[0-9]*", "n\\d*", "(ab)*", "n0*1",
                              "web-?1", "dbs?", "n.{1,3}", "(?i)web|db"}) {
        CAPTURE(regex);
        CHECK(format::member_regex_warning(regex).empty());
    }
}

TEST_CASE("event_list_warning: reports names that were not meant literally") {
    CHECK_THAT(format::event_list_warning("start,user:a # b"), Catch::Contains("comment"));
    CHECK_THAT(format::event_list_warning("user:a user:b"), Catch::Contains("commas"));
    CHECK_THAT(format::event_list_warning("user:a-*"), Catch::Contains("not a wildcard"));
    CHECK_THAT(format::event_list_warning("user: deploy"), Catch::Contains("the space in"));
    CHECK_THAT(format::event_list_warning("query:a|b"),
               Catch::Contains("the | in") && Catch::Contains("'query:a, query:b'"));
    CHECK_THAT(format::event_list_warning("user:a;user:b"), Catch::Contains("the ; in"));
    CHECK_THAT(format::event_list_warning("user:a b\tkv-changed"), Catch::Contains("commas"));
    CHECK(format::event_list_warning("*, member-*, user:build#7, user:two words").empty());
    CHECK(format::event_list_warning("user:, user:start, user:kv-x, user:job started").empty());
}
