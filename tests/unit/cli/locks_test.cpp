// The lock commands' arguments, text and periods. tests/e2e/cases_locks.py runs them.
#include "cli/commands/locks/once.h"
#include "cli/commands/locks/text.h"
#include "tests/unit/cli/agent.h"

using namespace muster;
using namespace muster::cli;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;

TEST_CASE("once: hosts that start around a boundary get the same period") {
    constexpr std::chrono::seconds midnight = 20000 * 24h;
    for (const std::chrono::seconds every : {60s, 3600s, 86400s}) {
        for (const Duration offset : {Duration(-5s), Duration(-1ms), Duration(0s), Duration(54s)})
            CHECK(period_at(midnight + offset, {every}).start == midnight);
        CHECK(period_at(midnight - 5001ms, {every}).start == midnight - every);
        CHECK(period_at(midnight + every, {every}).start == midnight + every);
    }
}

TEST_CASE("locks: the table has a row for each holder and waiter, with names escaped") {
    const api::LockInfo lock{.name = "a\n",
                             .limit = 2,
                             .holders = {{"n1", 0, 7, 10s, false, 42s}, {"n2", 1, 8, 0s, true}},
                             .waiters = {{"n\x1b", 9, 3s}}};
    CHECK(locks_table({{lock}}) ==
          "LOCK   LIMIT  MEMBER  STATE    SLOT  TTL  TOKEN  AGE\n"
          "a\\x0a  2      n1      held     0     10s  7      42 s\n"
          "a\\x0a  2      n2      kept     1     -    8      -\n"
          "a\\x0a  2      n\\x1b   waiting  -     -    -      3 s\n");
}

TEST_CASE("lock: a waiter is told who holds the lock and how many are ahead") {
    api::LockInfo lock;
    CHECK(contention_text(lock, 5) == "no slot is free");
    lock.waiters = {{"w1", 4}, {"w2", 5}, {"w3", 6}};
    CHECK(contention_text(lock, 5) == "1 waiter ahead");
    lock.holders = {{.member = "n1", .kept = true}};
    CHECK(contention_text(lock, 4) == "held by n1 (kept)");
    lock.holders.assign(7, {.member = "n"});
    CHECK(contention_text(lock, 6) == "held by n, n, n, n, n and 2 more; 2 waiters ahead");
}

TEST_CASE("lock: values beyond the limits are usage errors") {
    const auto [arguments, text] = GENERATE(table<std::vector<std::string>, const char*>({
        {{"lock", "", "--", "x"}, "NAME: must not be empty"},
        {{"lock", std::string(65, 'a'), "--", "x"}, "1 to 64 bytes, got 65"},
        {{"lock", "--", "x", "y"}, "NAME is required"},
        {{"lock", "a", "x"}, "a command must follow --"},
        {{"lock", "a", "--limit=0", "--", "x"}, "from 1 to 256"},
        {{"lock", "a", "--limit=257", "--", "x"}, "from 1 to 256"},
        {{"lock", "a", "--ttl=1s", "--", "x"}, "2s to 60s in whole seconds"},
        {{"lock", "a", "--ttl=61s", "--", "x"}, "2s to 60s in whole seconds"},
        {{"lock", "a", "--ttl=2500ms", "--", "x"}, "2s to 60s in whole seconds"},
        {{"lock", "a", "--ttl=10s", "--grace=7s", "--", "x"}, "shorten it, or raise --ttl"},
        {{"lock", "a", "--grace=1m", "--", "x"}, "too long for the longest TTL"},
        {{"lock", "a", "--wait=1s", "--no-wait", "--", "x"}, "cannot be combined"},
        {{"lock", "a", "--keep", "--grace=1s", "--", "x"}, "cannot be combined"},
        {{"unlock", "a", "--member", ""}, "--member: must not be empty"},
        {{"once", "a", "--", "x"}, "--every is required"},
        {{"once", "a", "--every=59s", "--", "x"}, "1m to 366d in whole seconds"},
        {{"once", "a", "--every=367d", "--", "x"}, "1m to 366d in whole seconds"},
    }));
    CAPTURE(arguments);
    const Agent agent;
    const Outcome outcome = muster_at(agent, arguments);
    CHECK(outcome.status == ExitStatus::Usage);
    CHECK_THAT(outcome.errors, Contains(text));
}

TEST_CASE("unlock: a retry names the hold that the first attempt found") {
    Agent agent;
    agent.backend.fake_locks.respond = [](const locks::Request& request) {
        locks::Reply reply;
        if (std::get<locks::Unkeep>(request).token == 0) {
            reply.reason = locks::Reason::Commit;
            reply.token = 7;
        } else {
            reply.state = locks::State::Released;  // the first attempt has ended the hold
        }
        return reply;
    };
    agent.start();
    const Outcome outcome = muster_at(agent, {"unlock", "reboot"});
    agent.stop();
    CHECK(outcome.output == "this member no longer keeps lock \"reboot\"\n");
    REQUIRE(agent.backend.fake_locks.requests.size() == 2);
    CHECK(std::get<locks::Unkeep>(agent.backend.fake_locks.requests[1]).token == 7);
}

TEST_CASE("period_at: a daily job gets one period on each local day of a year") {
    const std::string zone = GENERATE("Europe/London", "America/Santiago", "Australia/Lord_Howe");
    const Duration offset = GENERATE(0min, 90min, 135min, 1410min);
    REQUIRE(check_time_zone(zone));
    const JobSchedule schedule{24h, offset, zone};
    JobPeriod period = period_at(19723 * 24h, schedule);  // 2024-01-01
    int unusual = 0;
    const auto is_unusual = [](const JobPeriod& each) { return each.end - each.start != 24h; };
    bool follows_change = false;
    for (int day = 0; day < 366; ++day) {
        const JobPeriod next = period_at(period.end, schedule);
        REQUIRE(next.start == period.end);
        REQUIRE(period_at(period.start, schedule).start == period.start);
        // The last 5 s count for the next period.
        REQUIRE(period_at(period.end - 6s, schedule).start == period.start);
        // period_at() is slow, so only the days around a clock change are checked throughout.
        if (follows_change || is_unusual(period) || is_unusual(next))
            for (auto at = period.start; at < period.end; at += 15min)
                REQUIRE(period_at(at, schedule).start == period.start);
        follows_change = is_unusual(period);
        unusual += is_unusual(period) ? 1 : 0;
        period = next;
    }
    // A boundary that the clocks skip shortens the periods on both sides.
    CHECK((unusual == 2 || unusual == 3));
}

TEST_CASE("period_at: follows the zone's clocks when they change") {
    constexpr auto spring = 19813 * 24h;  // 2024-03-31; London skips 01:00 to 02:00
    constexpr auto autumn = 20023 * 24h;  // 2024-10-27; London repeats that hour
    const std::string zone = "Europe/London";
    CHECK(period_at(spring + 30min, {24h, 0h, zone}).start == spring);
    CHECK(period_at(spring + 23h + 30min, {24h, 0h, zone}).start == spring + 23h);
    CHECK(period_at(spring + 1h, {24h, 90min, zone}).start == spring + 1h);
    CHECK(period_at(autumn + 90min, {24h, 90min, zone}).start == autumn + 30min);
    for (const auto hour : {autumn, autumn + 1h, autumn + 2h})
        CHECK(period_at(hour + 1min, {1h, 0h, zone}).start == hour);
    CHECK(period_at(spring, {7 * 24h, 4 * 24h}).start == spring - 6 * 24h);  // a Monday
    for (const char* unknown : {"Europe", "Europe/Lundon", "+02:00", "zone.tab"})
        CHECK_FALSE(check_time_zone(unknown));
}
