#include "agent/http/query_params.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace muster::http;
using Catch::Matchers::Contains;
using namespace std::chrono_literals;

namespace {

constexpr std::int64_t wall = 1'769'829'127'000'000'000;  // 2026-01-31T03:12:07Z

api::ReadMember member(const Bytes& name, const Bytes& status, const api::TextMap& tags) {
    api::ReadMember one;
    one.name = name;
    one.status = status;
    one.tags = tags;
    return one;
}

}  // namespace

TEST_CASE("members are asked for as they are, as they will be, and as they were") {
    const auto now = members_question({}, wall);
    REQUIRE(now);
    CHECK_FALSE(now->at);
    CHECK_FALSE(now->after_index);
    CHECK_FALSE(now->filters());

    const auto later = members_question({{"index", "41"}, {"wait", "5s"}}, wall);
    REQUIRE(later);
    CHECK(later->after_index == 41);
    CHECK(later->wait == 5s);
    CHECK(members_question({{"index", "1"}, {"wait", "9h"}}, wall)->wait == longest_wait);

    const auto after = members_question({{"at", "12"}}, wall);
    REQUIRE(after);
    CHECK(after->at->seq == 12);
    const auto then = members_question({{"at", "10m"}}, wall);
    REQUIRE(then);
    CHECK(then->at->time_ns == wall - std::chrono::nanoseconds(10min).count());
}

TEST_CASE("a question that makes no sense is refused in words") {
    const auto [parameters, words] = GENERATE(table<Parameters, std::string>({
        {{{"statu", "alive"}}, "no parameter 'statu' here (did you mean 'status'?)"},
        {{{"x", "1"}}, "(possible: at, index, name, status, tag.KEY, wait)"},
        {{{"status", "dead"}}, "'dead' is none (possible: alive, suspect, leaving, left, failed)"},
        {{{"index", "-1"}}, "parameter 'index': '-1' is no number"},
        {{{"index", "1x"}}, "parameter 'index': '1x' is no number"},
        {{{"index", ""}}, "parameter 'index': '' is no number"},
        {{{"wait", "soon"}}, "parameter 'wait': "},
        {{{"at", "never"}}, "parameter 'at': "},
        {{{"at", "1"}, {"index", "1"}}, "the past does not change"},
    }));
    const auto question = members_question(parameters, wall);
    REQUIRE_FALSE(question);
    CHECK_THAT(question.error().text, Contains(words));
}

TEST_CASE("the history is asked for by number, time and member") {
    const auto some =
        history_question({{"from", "7"}, {"limit", "10"}, {"member", "n3"}, {"since", "1h"}}, wall);
    REQUIRE(some);
    CHECK(some->from == 7);
    CHECK(some->limit == 10);
    CHECK(some->member == "n3");
    CHECK(some->since_ns == wall - std::chrono::nanoseconds(1h).count());
    const auto mixed = history_question({{"since", "12"}}, wall);
    REQUIRE_FALSE(mixed);
    CHECK_THAT(mixed.error().text, Contains("is the number of a change (see 'from')"));
    CHECK_THAT(explain_question({}).error().text, Contains("'member' is missing"));
    CHECK(explain_question({{"member", "n3"}})->member == "n3");
    CHECK(ring_name({})->empty());
    CHECK(*ring_name({{"ring", "cache"}}) == "cache");
    CHECK(ring_question({{"ring", "cache"}}, 0)->ring == "cache");
    CHECK_FALSE(ring_question({}, 0)->is_of_past());
    CHECK(ring_question({{"at", "7"}}, 0)->seq == 7);
    CHECK(ring_question({{"at", "1s"}}, 2'000'000'000)->time_ns == 1'000'000'000);
    CHECK_THAT(nothing_asked({{"x", "1"}})->text, Contains("nothing can be asked of it"));
    CHECK_FALSE(nothing_asked({}));
    // A filter that is not one here would be answered with everything.
    CHECK_THAT(nothing_asked({{"tag.role", "web"}})->text, Contains("no parameter 'tag.role'"));
    CHECK_THAT(history_question({{"tag.role", "web"}}, wall).error().text,
               Contains("no parameter 'tag.role' here (possible: from, limit, member, since)"));
}

TEST_CASE("a watch goes on after what its client has heard last") {
    const auto fresh = watch_question({}, "");
    REQUIRE(fresh);
    CHECK_FALSE(fresh->from);
    CHECK(fresh->interest.wants(history::Kind::MemberFailed, "n1"));

    const auto again = watch_question({{"from", "3"}, {"on", "member-failed"}}, "abc:41");
    REQUIRE(again);
    CHECK(again->from == 42);
    CHECK(again->journal == "abc");
    CHECK_FALSE(again->interest.wants(history::Kind::MemberJoin, "n1"));

    for (const char* const odd : {"abc", "abc:", "abc:x", ":"})
        CHECK(watch_question({{"from", "3"}}, odd)->from == 3);
    CHECK_THAT(watch_question({{"on", "member-faild"}}, "").error().text,
               Contains("did you mean 'member-failed'?"));
    CHECK_THAT(watch_question({{"on", "query"}}, "").error().text, Contains("quer"));
    CHECK(event_id("abc", 41) == "abc:41");
}

TEST_CASE("members are chosen by what is shown of them") {
    api::ReadMembers all;
    all.index = 9;
    all.members = {member("a", "alive", {{"role", "web"}, {"zone", "x"}}),
                   member("b", "alive", {{"role", "db"}}),
                   member("c", "failed", {{"role", "web"}})};
    all.members[1].suspect = true;
    const auto names = [&](const Parameters& parameters) {
        const api::ReadMembers some = chosen(all, *members_question(parameters, wall));
        CHECK(some.index == 9);
        std::string text;
        for (const api::ReadMember& each : some.members)
            text += each.name;
        return text;
    };
    CHECK(names({}) == "abc");
    CHECK(names({{"status", "alive"}}) == "ab");  // who is suspected is alive
    CHECK(names({{"status", "suspect"}}) == "b");
    CHECK(names({{"tag.role", "web"}}) == "ac");
    CHECK(names({{"tag.role", "web"}, {"tag.zone", "x"}}) == "a");
    CHECK(names({{"tag.none", ""}}).empty());
    CHECK(names({{"name", "b"}}) == "b");
}

TEST_CASE("an agent answers to its addresses and names, and to nobody else's") {
    const std::vector<std::string> names{"monitor.example"};
    for (const char* const own :
         {"127.0.0.1:7374", "127.0.0.1", "[::1]:7374", "[::1]", "localhost", "localhost:7374",
          "LOCALHOST:1", "monitor.example:7374", "Monitor.Example"})
        CHECK(is_own_host(own, names));
    for (const char* const other :
         {"", "evil.example", "evil.example:7374", "localhost.evil.example",
          "127.0.0.1.evil.example", "127.0.0.1:7374:1", "monitor.example.evil"})
        CHECK_FALSE(is_own_host(other, names));
}
