#include "agent/features/services/check.h"

#include <catch2/catch.hpp>
#include <set>

using namespace muster;
using namespace muster::services;
using namespace std::chrono_literals;

namespace {

struct CheckFixture {
    explicit CheckFixture(const CheckSpec& spec = {}, std::uint64_t seed = 1)
        : random(seed), check(spec, now, random) {}

    void start() {
        now = std::max(now, check.next_deadline());
        REQUIRE(check.start_if_due(now));
    }
    // Runs the check once for each '+' or '-'. Returns its state after each result.
    std::string feed(std::string_view results) {
        std::string states;
        for (const char result : results) {
            start();
            check.finish(now, CheckResult{result == '+'});
            states += check.passing() ? '+' : '-';
        }
        return states;
    }

    TimePoint now{100s};
    Random random;
    Check check;
};

}  // namespace

TEST_CASE("Check: the first result counts at once, and later ones need rise or fall in a row") {
    CHECK_FALSE(CheckFixture().check.passing());
    CHECK(CheckFixture({.starts_passing = true}).check.passing());
    CHECK(CheckFixture().feed("+-+--+-++") == "++++----+");
    CHECK(CheckFixture({.rise = 3, .fall = 1}).feed("-+++-") == "---+-");
}

TEST_CASE("Check: the first run is immediate, and later runs have a random phase") {
    std::set<TimePoint> second_runs;
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
        CheckFixture f({}, seed);
        CHECK(f.check.next_deadline() == f.now);
        f.feed("+");
        const TimePoint second = f.check.next_deadline();
        CHECK(second <= f.now + 2s);
        second_runs.insert(second);
        f.feed("+");
        CHECK(f.check.next_deadline() == second + 2s);
    }
    CHECK(second_runs.size() == 5);
}

TEST_CASE("Check: only one run is in progress, and a run that does not end keeps failing") {
    CheckFixture f({.interval = 1s, .timeout = 5s});
    f.feed("+");
    f.start();
    CHECK_FALSE(f.check.start_if_due(f.now + 4s));
    f.check.expire(f.now += 5s);
    CHECK(f.check.output() == "timed out after 5s");
    CHECK_FALSE(f.check.start_if_due(f.now));
    CHECK(f.check.passing());  // one timeout is one failure
    CHECK_FALSE(f.check.start_if_due(f.now += 1s));
    CHECK_FALSE(f.check.passing());
    f.check.finish(f.now, CheckResult{true});  // too late to count
    CHECK(f.feed("++") == "-+");
}

TEST_CASE("Check: a command that exits slowly after its timeout counts as one failure") {
    const Duration interval = GENERATE(200ms, 1000ms, 2000ms, 3000ms);
    CheckFixture f({.kind = CheckKind::Command, .interval = interval, .timeout = 1s});
    f.feed("++");
    f.start();
    f.check.expire(f.now += 1s);
    for (const TimePoint killed = f.now + 2050ms; f.now < killed; f.now += 50ms)
        CHECK_FALSE(f.check.start_if_due(f.now));
    CHECK(f.check.passing());
    SECTION("the next run passes") {
        f.check.finish(f.now, std::nullopt);
        CHECK(f.feed("+") == "+");
    }
    SECTION("the next run starts at once, and hangs too") {
        f.check.finish(f.now, std::nullopt);
        CHECK(f.check.start_if_due(f.now));
        f.check.expire(f.now += 1s);
        CHECK_FALSE(f.check.passing());
    }
    SECTION("the process never exits") {
        CHECK(f.check.next_deadline() <= f.now + 1s);
        CHECK_FALSE(f.check.start_if_due(f.check.next_deadline()));
        CHECK_FALSE(f.check.passing());
    }
}

TEST_CASE("Check: a timeout across a stall is no result, but not twice in a row") {
    CheckFixture f({.fall = 1});
    f.feed("+");
    for (const bool stays_passing : {true, false}) {
        f.start();
        f.check.expire(f.now += 30s);
        f.check.finish(f.now, std::nullopt);
        CHECK(f.check.passing() == stays_passing);
    }
}

TEST_CASE("Check: a TTL check passes until it expires or is failed") {
    CheckFixture f({.kind = CheckKind::Ttl, .ttl = 10s});
    CHECK(f.check.next_deadline() == never);
    f.check.report(f.now, {true});
    f.check.expire(f.now + 9s);
    CHECK(f.check.passing());
    SECTION("expiry") {
        f.check.expire(f.now + 10s);
        CHECK(f.check.output() == "no report for 10s");
    }
    SECTION("failure") {
        f.check.report(f.now, {false, Bytes(2000, 'x')});
        CHECK(f.check.output().size() == max_output_size);
    }
    SECTION("expiry during a stall leaves time to read a report") {
        f.check.expire(f.now + 60s);
        CHECK(f.check.passing());
        f.check.expire(f.check.next_deadline());
    }
    CHECK_FALSE(f.check.passing());
    CHECK(f.check.next_deadline() == never);
}

TEST_CASE("Check: an initial pass lasts one TTL, and a restart does not repeat it") {
    CheckFixture f({.kind = CheckKind::Ttl, .ttl = 10s, .starts_passing = true});
    CHECK(f.check.passing());
    const bool restarts = GENERATE(false, true);
    if (restarts)
        f.check.restore(f.now, {.checked_at = f.now - 1s}, /*is_restart=*/true);
    else
        f.check.expire(f.now += 10s);
    CHECK_FALSE(f.check.passing());
    f.check.report(f.now + 1s, {false});
    CHECK(f.check.failing_since() == f.now);
}
