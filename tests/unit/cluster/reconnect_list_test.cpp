#include "agent/cluster/reconnect_list.h"

#include <catch2/catch.hpp>

#include "tests/unit/cluster/support.h"

using namespace muster;
using namespace muster::cluster;
using namespace muster::cluster::test;

namespace {

// A reconnect list whose attempts are never acked.
struct Silence {
    explicit Silence(Config config = {}) : book(config, Random(5)) {}

    void run_for(Duration duration) {
        const TimePoint end = now + duration;
        while (book.next_deadline() <= end) {
            now = std::max(now, book.next_deadline());
            const auto attempt = book.next(now);
            if (!attempt) {
                continue;  // it was forgotten instead
            }
            REQUIRE_FALSE(book.next(now + reconnect_spacing - 1ns));
            tries[attempt->name].push_back(now);
        }
        now = std::max(now, end);
    }

    ReconnectList book;
    TimePoint now = at(0s);
    std::map<Bytes, std::vector<TimePoint>> tries;
};

}  // namespace

TEST_CASE("a failed member is tried at a falling rate, but at least hourly") {
    Silence silence;
    silence.book.set_alive_count(at(0s), 30);
    silence.book.add(at(0s), "n", endpoint(9));
    silence.run_for(24h * 3);
    const auto& tries = silence.tries["n"];
    REQUIRE(tries.size() > 72);
    CHECK(tries.size() < 200);
    TimePoint before = at(0s);
    for (std::size_t i = 0; i < tries.size(); ++i) {
        const Duration interval =
            std::min<Duration>(60s * (std::int64_t{1} << std::min<std::size_t>(i, 20)), 1h);
        INFO("try " << i);
        CHECK(tries[i] - before <= interval);
        before = tries[i];
    }
}

TEST_CASE(
    "a dead address is pinged no more often by a thousand agents than by one, without a pause") {
    std::set<TimePoint> moments;
    for (std::uint64_t agent = 0; agent < 1000; ++agent) {
        ReconnectList book(Config{}, Random(agent));
        book.set_alive_count(at(0s), 1000);
        book.add(at(0s), "n", endpoint(9));
        REQUIRE(book.next_deadline() <= at(2000s));  // one each,
        moments.insert(book.next_deadline());
    }
    TimePoint before = at(0s);
    for (const TimePoint moment : moments) {  // and not together
        CHECK(moment - before < 30s);
        before = moment;
    }
}

TEST_CASE("an agent that loses all others tries them soon, not at the pace of the large cluster") {
    ReconnectList book(Config{}, Random(5));
    book.set_alive_count(at(0s), 1000);
    for (int i = 0; i < 999; ++i) {
        book.add(at(0s), "n" + std::to_string(i), endpoint(9));
        book.set_alive_count(at(0s), static_cast<std::size_t>(999 - i));
    }
    CHECK(book.next_deadline() <= at(4s));
}

TEST_CASE("of many failed members each is tried, one at a time") {
    Silence silence;
    for (int i = 0; i < 50; ++i) {
        silence.book.add(at(0s), "n" + std::to_string(i), endpoint(9));
    }
    silence.run_for(6h);
    CHECK(silence.tries.size() == 50);
    for (const auto& [name, tries] : silence.tries) {
        INFO(name);
        CHECK(tries.size() >= 10);
        for (std::size_t i = 1; i < tries.size(); ++i) {
            CHECK(tries[i] - tries[i - 1] <= 1h + 50s);
        }
    }
}

TEST_CASE("when most are back at once, the others are tried within two seconds") {
    Silence silence;
    silence.book.set_alive_count(at(0s), 500);
    for (const char* name : {"a", "b", "c"}) {
        silence.book.add(at(0s), name, endpoint(9));
    }
    silence.run_for(100ms);
    const std::size_t before = silence.tries.size();
    silence.book.set_alive_count(silence.now, 1000);
    silence.run_for(900ms);
    CHECK(silence.tries.size() == before);
    silence.run_for(1500ms);
    CHECK(silence.tries.size() == 3);
    for (const auto& [name, tries] : silence.tries) {
        CHECK(tries.size() == 1);
    }
}

TEST_CASE("a try goes to the address where the member was last") {
    ReconnectList book(Config{}, Random(5));
    book.add(at(0s), "n", endpoint(8));
    book.add(at(1s), "n", endpoint(9));
    CHECK(book.size() == 1);
    const auto attempt = book.next(at(1h));
    REQUIRE(attempt);
    CHECK(attempt->name == "n");
    CHECK(attempt->endpoint == endpoint(9));
}

TEST_CASE("ReconnectList: a small cluster retries without backoff for ten minutes") {
    Silence silence;
    silence.book.set_alive_count(at(0s), GENERATE(1U, 9U));
    silence.book.add(at(0s), "n", endpoint(9));
    silence.run_for(10min);
    TimePoint before = at(0s);
    for (const TimePoint attempt : std::exchange(silence.tries["n"], {})) {
        REQUIRE(attempt - std::exchange(before, attempt) <= 2s);
    }
    CHECK(before >= at(10min - 2s));
    silence.run_for(10min);
    CHECK(silence.tries["n"].size() < 20);
    silence.book.forget("n");
    CHECK(silence.book.next_deadline() == never);
}

TEST_CASE("a member that stays away is forgotten after forget_after, and not before") {
    Silence silence;
    silence.book.add(at(0s), "n", endpoint(9));
    silence.run_for(24h * 30 - 1ns);
    CHECK(silence.book.contains("n"));
    CHECK(silence.tries["n"].back() > at(24h * 30 - 1h));
    silence.run_for(1ns);
    CHECK_FALSE(silence.book.contains("n"));
    CHECK(silence.book.next_deadline() == never);
}

TEST_CASE("a member that fails again starts over") {
    Silence silence;
    silence.book.add(at(0s), "n", endpoint(9));
    silence.run_for(24h);
    silence.book.forget("n");
    silence.book.add(silence.now, "n", endpoint(9));
    CHECK(silence.book.next_deadline() <= silence.now + 2s);
    silence.run_for(24h * 29 + 23h);
    CHECK(silence.book.contains("n"));
}

TEST_CASE("the book is bounded, and gives up those whose turn is farthest off") {
    Config config;
    config.max_remembered = 10;
    Silence silence(config);
    silence.book.add(at(0s), "old", endpoint(9));
    silence.run_for(2h);
    for (int i = 0; i < 1000; ++i) {
        silence.book.add(silence.now, "n" + std::to_string(i), endpoint(9));
        REQUIRE(silence.book.size() <= 10);
    }
    CHECK_FALSE(silence.book.contains("old"));
    CHECK(silence.book.contains("n999"));
}

TEST_CASE("members that were lost one by one were not lost together") {
    Silence silence;
    CHECK(silence.book.max_failures_per_day() == 0);
    for (int day = 0; day < 20; ++day) {
        silence.book.add(at(day * 24h), "a" + std::to_string(day), endpoint(9));
        silence.book.add(at(day * 24h + 1h), "b" + std::to_string(day), endpoint(9));
    }
    CHECK(silence.book.max_failures_per_day() == 3);  // two, and the next day's first
    for (int i = 0; i < 7; ++i) {
        silence.book.restore(at(20 * 24h), "c" + std::to_string(i), endpoint(9), at(-1h * i));
    }
    CHECK(silence.book.max_failures_per_day() == 9);
    silence.book.forget("c0");
    CHECK(silence.book.max_failures_per_day() == 8);
}
