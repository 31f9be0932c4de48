#include "agent/frontends/http/query_params.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace muster::http;
using Catch::Matchers::Contains;
using namespace std::chrono_literals;

namespace {

constexpr std::int64_t wall = 1'769'829'127'000'000'000;  // 2026-01-31T03:12:07Z

api::MemberInfo member(const Bytes& name, const Bytes& status, const format::TextMap& tags) {
    api::MemberInfo one;
    one.name = name;
    one.status.text = status;
    one.tags = tags;
    return one;
}

}  // namespace

TEST_CASE("parse_members_query: accepts current, long-poll and historical requests") {
    const auto now = parse_members_query({}, wall);
    REQUIRE(now);
    CHECK_FALSE(now->at);
    CHECK_FALSE(now->after_index);
    CHECK_FALSE(now->has_filters());

    const auto later = parse_members_query({{"index", "41"}, {"wait", "5s"}}, wall);
    REQUIRE(later);
    CHECK(later->after_index == 41);
    CHECK(later->wait == 5s);
    CHECK(parse_members_query({{"index", "1"}, {"wait", "9h"}}, wall)->wait == max_long_poll_wait);

    const auto after = parse_members_query({{"at", "12"}}, wall);
    REQUIRE(after);
    CHECK(after->at->seq == 12);
    const auto then = parse_members_query({{"at", "10m"}}, wall);
    REQUIRE(then);
    CHECK(then->at->time_ns == wall - std::chrono::nanoseconds(10min).count());
}

TEST_CASE("parse_members_query: an invalid parameter is rejected with the reason") {
    const auto [parameters, words] = GENERATE(table<QueryParams, std::string>({
        {{{"statu", "alive"}}, "unknown parameter 'statu' (did you mean 'status'?)"},
        {{{"x", "1"}}, "(valid parameters: at, drained, index, name, status, tag.KEY, wait)"},
        {{{"status", "dead"}}, "expected alive, suspect, leaving, left or failed, got 'dead'"},
        {{{"status", ","}}, "left or failed, got ','"},
        {{{"tag.", "web"}}, "the tag's key is missing"},
        {{{"drained", "maybe"}}, "expected true or false"},
        {{{"index", "-1"}}, "parameter 'index': expected a non-negative 64-bit integer, got '-1'"},
        {{{"index", "1x"}}, "parameter 'index': expected a non-negative 64-bit integer, got '1x'"},
        {{{"index", ""}}, "parameter 'index': expected a non-negative 64-bit integer, got ''"},
        {{{"wait", "soon"}}, "parameter 'wait': "},
        {{{"at", "never"}}, "parameter 'at': "},
        {{{"at", "1"}, {"index", "1"}}, "'at' and 'index' cannot be used together"},
    }));
    const auto question = parse_members_query(parameters, wall);
    REQUIRE_FALSE(question);
    CHECK_THAT(question.error().text, Contains(words));
}

TEST_CASE("parse_watch_query: resumes after the client's last event ID") {
    const auto fresh = parse_watch_query({}, "");
    REQUIRE(fresh);
    CHECK_FALSE(fresh->from);
    CHECK(fresh->event_set.contains(history::Kind::MemberFailed, "n1"));

    const auto again = parse_watch_query({{"from", "3"}, {"on", "member-failed"}}, "abc:41");
    REQUIRE(again);
    CHECK(again->from == 42);
    CHECK(again->journal == "abc");
    CHECK_FALSE(again->event_set.contains(history::Kind::MemberJoin, "n1"));

    for (const char* const odd : {"abc", "abc:", "abc:x", ":"})
        CHECK(parse_watch_query({{"from", "3"}}, odd)->from == 3);
    CHECK_THAT(parse_watch_query({{"on", "member-faild"}}, "").error().text,
               Contains("did you mean 'member-failed'?"));
    CHECK_THAT(parse_watch_query({{"on", "query"}}, "").error().text, Contains("quer"));
    CHECK(event_id("abc", 41) == "abc:41");
}

TEST_CASE("filter_members: selects by status, drain state, tag and name") {
    api::MembersReply all;
    all.index = 9;
    all.members = {member("a", "alive", {{"role", "web"}, {"zone", "x"}}),
                   member("b", "alive", {{"role", "db"}}),
                   member("c", "failed", {{"role", "web"}})};
    all.members[1].suspect = true;
    const auto names = [&](const QueryParams& parameters) {
        const api::MembersReply some = filter_members(all, *parse_members_query(parameters, wall));
        CHECK(some.index == 9);
        std::string text;
        for (const api::MemberInfo& each : some.members)
            text += each.name;
        return text;
    };
    CHECK(names({}) == "abc");
    CHECK(names({{"status", "alive"}}) == "ab");  // a suspect also counts as alive
    CHECK(names({{"status", "suspect"}}) == "b");
    CHECK(names({{"status", "Suspect, FAILED"}}) == "bc");
    CHECK(names({{"drained", "no"}}) == "abc");
    CHECK(names({{"drained", "true"}}).empty());
    CHECK(names({{"tag.role", "web"}}) == "ac");
    CHECK(names({{"tag.role", "web"}, {"tag.zone", "x"}}) == "a");
    CHECK(names({{"tag.none", ""}}).empty());
    CHECK(names({{"name", "b"}}) == "b");
}

TEST_CASE("is_allowed_host: accepts only IP addresses, localhost and configured names") {
    const std::vector<std::string> names{"monitor.example"};
    for (const char* const own :
         {"127.0.0.1:7374", "127.0.0.1", "[::1]:7374", "[::1]", "localhost", "localhost:7374",
          "LOCALHOST:1", "monitor.example:7374", "Monitor.Example"}) {
        CHECK(is_allowed_host(own, names));
    }
    CHECK(is_allowed_host("monitor.example", {"Monitor.Example"}));
    for (const char* const other :
         {"", "evil.example", "evil.example:7374", "localhost.evil.example",
          "127.0.0.1.evil.example", "127.0.0.1:7374:1", "monitor.example.evil"}) {
        CHECK_FALSE(is_allowed_host(other, names));
    }
}
