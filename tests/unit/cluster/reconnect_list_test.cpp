#include "agent/core/cluster/reconnect/reconnect_list.h"

#include <catch2/catch.hpp>

#include "tests/unit/cluster/support.h"

using namespace muster;
using namespace muster::cluster;
using namespace muster::cluster::test;

namespace {

// A reconnect list whose attempts are never acked.
struct ReconnectFixture {
    explicit ReconnectFixture(Config config = {}) : list(config, Random(5)) {}

    void run_for(Duration duration) {
        const TimePoint end = now + duration;
        while (list.next_deadline() <= end) {
            now = std::max(now, list.next_deadline());
            const auto attempt = list.next(now);
            if (!attempt)
                continue;  // the entry expired instead
            REQUIRE_FALSE(list.next(now + reconnect_spacing - 1ns));
            tries[attempt->name].push_back(now);
        }
        now = std::max(now, end);
    }

    ReconnectList list;
    TimePoint now = at(0s);
    std::map<Bytes, std::vector<TimePoint>> tries;
};

}  // namespace

TEST_CASE("ReconnectList: retries often for ten minutes, and then at least hourly") {
    ReconnectFixture fixture;
    fixture.list.set_alive_count(at(0s), 30);
    fixture.list.add(at(0s), "n", endpoint(9));
    fixture.run_for(24h * 3);
    const auto& tries = fixture.tries["n"];
    REQUIRE(tries.size() > 72);
    CHECK(tries.size() < 200);
    TimePoint before = at(0s);
    for (std::size_t i = 0; i < tries.size(); ++i) {
        const Duration interval = before < at(10min) ? 1min : 60min;
        INFO("attempt " << i);
        CHECK(tries[i] - before <= interval);
        before = tries[i];
    }
}

TEST_CASE("ReconnectList: a thousand agents spread their attempts out at the rate of one") {
    std::set<TimePoint> moments;
    for (std::uint64_t agent = 0; agent < 1000; ++agent) {
        ReconnectList list(Config{}, Random(agent));
        list.set_alive_count(at(0s), 1000);
        list.add(at(0s), "n", endpoint(9));
        REQUIRE(list.next_deadline() <= at(2000s));  // each agent makes one attempt
        moments.insert(list.next_deadline());
    }
    TimePoint before = at(0s);
    for (const TimePoint moment : moments) {  // the attempts leave no long gap
        CHECK(moment - before < 30s);
        before = moment;
    }
}

TEST_CASE("ReconnectList: an agent that loses all peers of a large cluster retries soon") {
    ReconnectList list(Config{}, Random(5));
    list.set_alive_count(at(0s), 1000);
    for (int i = 0; i < 999; ++i) {
        list.add(at(0s), "n" + std::to_string(i), endpoint(9));
        list.set_alive_count(at(0s), static_cast<std::size_t>(999 - i));
    }
    CHECK(list.next_deadline() <= at(4s));
}

TEST_CASE("ReconnectList: retries every failed member, one at a time") {
    ReconnectFixture fixture;
    for (int i = 0; i < 50; ++i)
        fixture.list.add(at(0s), "n" + std::to_string(i), endpoint(9));
    fixture.run_for(6h);
    CHECK(fixture.tries.size() == 50);
    for (const auto& [name, tries] : fixture.tries) {
        INFO(name);
        CHECK(tries.size() >= 10);
        for (std::size_t i = 1; i < tries.size(); ++i)
            CHECK(tries[i] - tries[i - 1] <= 1h + 50s);
    }
}

TEST_CASE("ReconnectList: when many members return at once, the rest are retried promptly") {
    ReconnectFixture fixture;
    fixture.list.set_alive_count(at(0s), 500);
    for (const char* name : {"a", "b", "c"})
        fixture.list.add(at(0s), name, endpoint(9));
    fixture.run_for(100ms);
    const std::size_t before = fixture.tries.size();
    fixture.list.set_alive_count(fixture.now, 1000);
    fixture.run_for(900ms);
    CHECK(fixture.tries.size() == before);
    fixture.run_for(1500ms);
    CHECK(fixture.tries.size() == 3);
    for (const auto& [name, tries] : fixture.tries)
        CHECK(tries.size() == 1);
}

TEST_CASE("ReconnectList: uses the member's latest address") {
    ReconnectList list(Config{}, Random(5));
    list.add(at(0s), "n", endpoint(8));
    list.add(at(1s), "n", endpoint(9));
    CHECK(list.size() == 1);
    const auto attempt = list.next(at(1h));
    REQUIRE(attempt);
    CHECK(attempt->name == "n");
    CHECK(attempt->endpoint == endpoint(9));
}

TEST_CASE("ReconnectList: a small cluster retries without backoff for ten minutes") {
    ReconnectFixture fixture;
    fixture.list.set_alive_count(at(0s), GENERATE(1U, 9U));
    fixture.list.add(at(0s), "n", endpoint(9));
    fixture.run_for(10min);
    TimePoint before = at(0s);
    for (const TimePoint attempt : std::exchange(fixture.tries["n"], {}))
        REQUIRE(attempt - std::exchange(before, attempt) <= 2s);
    CHECK(before >= at(10min - 2s));
    fixture.run_for(10min);
    CHECK(fixture.tries["n"].size() < 20);
    fixture.list.forget("n");
    CHECK(fixture.list.next_deadline() == never);
}

TEST_CASE("ReconnectList: removes a member exactly after forget_after") {
    ReconnectFixture fixture;
    fixture.list.add(at(0s), "n", endpoint(9));
    fixture.run_for(24h * 30 - 1ns);
    CHECK(fixture.list.contains("n"));
    CHECK(fixture.tries["n"].back() > at(24h * 30 - 1h));
    fixture.run_for(1ns);
    CHECK_FALSE(fixture.list.contains("n"));
    CHECK(fixture.list.next_deadline() == never);
}

TEST_CASE("ReconnectList: a new failure resets the backoff and the expiry") {
    ReconnectFixture fixture;
    fixture.list.add(at(0s), "n", endpoint(9));
    fixture.run_for(24h);
    fixture.list.forget("n");
    fixture.list.add(fixture.now, "n", endpoint(9));
    CHECK(fixture.list.next_deadline() <= fixture.now + 2s);
    fixture.run_for(24h * 29 + 23h);
    CHECK(fixture.list.contains("n"));
}

TEST_CASE("ReconnectList: a full list evicts the member whose next attempt is latest") {
    Config config;
    config.max_remembered = 10;
    ReconnectFixture fixture(config);
    fixture.list.add(at(0s), "old", endpoint(9));
    fixture.run_for(2h);
    for (int i = 0; i < 1000; ++i) {
        fixture.list.add(fixture.now, "n" + std::to_string(i), endpoint(9));
        REQUIRE(fixture.list.size() <= 10);
    }
    CHECK_FALSE(fixture.list.contains("old"));
    CHECK(fixture.list.contains("n999"));
}

TEST_CASE("ReconnectList: max_failures_per_day counts only failures within one day") {
    ReconnectFixture fixture;
    CHECK(fixture.list.max_failures_per_day() == 0);
    for (int day = 0; day < 20; ++day) {
        fixture.list.add(at(day * 24h), "a" + std::to_string(day), endpoint(9));
        fixture.list.add(at(day * 24h + 1h), "b" + std::to_string(day), endpoint(9));
    }
    CHECK(fixture.list.max_failures_per_day() == 3);  // two, and the next day's first
    for (int i = 0; i < 7; ++i)
        fixture.list.restore(at(20 * 24h), "c" + std::to_string(i), endpoint(9), at(-1h * i));
    CHECK(fixture.list.max_failures_per_day() == 9);
    fixture.list.forget("c0");
    CHECK(fixture.list.max_failures_per_day() == 8);
}

TEST_CASE("ReconnectList: a node that is cut off does not back off, even among many members") {
    const bool is_cut_off = GENERATE(false, true);
    ReconnectFixture fixture;
    fixture.list.set_alive_count(at(0s), 50);
    fixture.list.add(at(0s), "n", endpoint(9));
    fixture.list.set_cut_off(is_cut_off);
    fixture.run_for(5min);
    CHECK((fixture.tries["n"].size() >= 150) == is_cut_off);
}

TEST_CASE("ReconnectList: a long list does not delay the newest failure, and is still retried") {
    ReconnectFixture fixture;
    for (int i = 0; i < 100; ++i)
        fixture.list.add(at(0s), "worker" + std::to_string(i), endpoint(9));
    fixture.list.add(at(0s), "newest", endpoint(8));
    fixture.run_for(1min);
    CHECK(fixture.tries["newest"].size() >= 30);
    CHECK(fixture.tries.size() == 101);
}
