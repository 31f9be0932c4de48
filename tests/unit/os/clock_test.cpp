#include "agent/platform/os/clock.h"

#include <catch2/catch.hpp>
#include <deque>
#include <map>

using namespace muster;
using namespace std::chrono_literals;

namespace {

// A clock source that returns scripted readings in order.
class FakeClockSource final : public os::ClockSource {
public:
    Duration read(clockid_t clock) override {
        std::deque<Duration>& answers = answers_[clock];
        REQUIRE_FALSE(answers.empty());
        const Duration answer = answers.front();
        if (answers.size() > 1)
            answers.pop_front();
        return answer;
    }
    // Sets a clock's readings. The last one repeats indefinitely.
    void set_readings(clockid_t clock, std::deque<Duration> answers) {
        answers_[clock] = std::move(answers);
    }

private:
    std::map<clockid_t, std::deque<Duration>> answers_;
};

}  // namespace

TEST_CASE("Clock: now() is the raw clock plus the time spent suspended") {
    FakeClockSource kernel;
    kernel.set_readings(CLOCK_MONOTONIC, {100s});
    kernel.set_readings(CLOCK_BOOTTIME, {160s});
    kernel.set_readings(CLOCK_MONOTONIC_RAW, {99s});
    os::Clock clock(kernel);
    CHECK(clock.now() == TimePoint(159s));
}

TEST_CASE("Clock: advances during a suspend, although the raw clock does not") {
    FakeClockSource kernel;
    kernel.set_readings(CLOCK_MONOTONIC, {100s});
    kernel.set_readings(CLOCK_BOOTTIME, {100s});
    kernel.set_readings(CLOCK_MONOTONIC_RAW, {100s});
    os::Clock clock(kernel);
    const TimePoint before = clock.now();
    kernel.set_readings(CLOCK_BOOTTIME, {130s});
    CHECK(clock.now() - before == 30s);
}

TEST_CASE("Clock: is not affected by slewing of the monotonic and boot clocks") {
    FakeClockSource kernel;
    kernel.set_readings(CLOCK_MONOTONIC, {100s});
    kernel.set_readings(CLOCK_BOOTTIME, {100s});
    kernel.set_readings(CLOCK_MONOTONIC_RAW, {100s});
    os::Clock clock(kernel);
    const TimePoint before = clock.now();
    kernel.set_readings(CLOCK_MONOTONIC, {110s});
    kernel.set_readings(CLOCK_BOOTTIME, {110s});
    CHECK(clock.now() == before);
}

TEST_CASE("Clock: never goes backwards") {
    FakeClockSource kernel;
    kernel.set_readings(CLOCK_MONOTONIC, {100s});
    kernel.set_readings(CLOCK_BOOTTIME, {100s});
    kernel.set_readings(CLOCK_MONOTONIC_RAW, {100s, 99s, 101s});
    os::Clock clock(kernel);
    CHECK(clock.now() == TimePoint(100s));
    CHECK(clock.now() == TimePoint(100s));
    CHECK(clock.now() == TimePoint(101s));
}

TEST_CASE("Clock: retries an interrupted reading") {
    FakeClockSource kernel;
    // The first two monotonic readings are 50 ms apart, and boot time advances between them. The
    // next two are 2 us apart.
    kernel.set_readings(CLOCK_MONOTONIC, {100s, 100s + 50ms, 100s + 60ms, 100s + 60ms + 2us});
    kernel.set_readings(CLOCK_BOOTTIME, {100s + 49ms, 100s + 60ms + 1us});
    kernel.set_readings(CLOCK_MONOTONIC_RAW, {200s});
    os::Clock clock(kernel);
    CHECK(clock.now() == TimePoint(200s));
}

TEST_CASE("Clock: uses the best reading if every attempt is interrupted") {
    FakeClockSource kernel;
    std::deque<Duration> monotonic;
    std::deque<Duration> boot;
    for (int i = 0; i < 16; ++i) {
        monotonic.emplace_back(1s * i);
        monotonic.emplace_back(1s * i + (i == 5 ? 2ms : 100ms));
        boot.emplace_back(1s * i + (i == 5 ? 1ms : 90ms) + 7s);
    }
    kernel.set_readings(CLOCK_MONOTONIC, monotonic);
    kernel.set_readings(CLOCK_BOOTTIME, boot);
    kernel.set_readings(CLOCK_MONOTONIC_RAW, {10s});
    os::Clock clock(kernel);
    CHECK(clock.now() == TimePoint(17s));
}

TEST_CASE("Clock: wall() converts a time point relative to the current wall time") {
    FakeClockSource kernel;
    kernel.set_readings(CLOCK_MONOTONIC, {100s});
    kernel.set_readings(CLOCK_BOOTTIME, {100s});
    kernel.set_readings(CLOCK_MONOTONIC_RAW, {100s});
    kernel.set_readings(CLOCK_REALTIME, {1'000'000s});
    os::Clock clock(kernel);
    CHECK(clock.wall(TimePoint(90s)) == std::chrono::nanoseconds(999'990s).count());
    CHECK(clock.wall(TimePoint(101s)) == std::chrono::nanoseconds(1'000'001s).count());
}

TEST_CASE("Clock: stable_wall() ignores slewing, but follows a step of the wall clock") {
    FakeClockSource kernel;
    for (const clockid_t each : {CLOCK_MONOTONIC, CLOCK_BOOTTIME, CLOCK_MONOTONIC_RAW})
        kernel.set_readings(each, {100s});
    kernel.set_readings(CLOCK_REALTIME,
                        {1000s, 1000s + 3ms, 1000s + 999ms, 1000s + 1s, 1000s + 1500ms});
    os::Clock clock(kernel);
    const std::int64_t first = std::chrono::nanoseconds(990s).count();
    for (int i = 0; i < 3; ++i)
        CHECK(clock.stable_wall(TimePoint(90s)) == first);
    for (int i = 0; i < 2; ++i)
        CHECK(clock.stable_wall(TimePoint(90s)) == first + 1'000'000'000);
}

TEST_CASE("Clock: the real clock is positive and monotonic") {
    os::Clock clock;
    const TimePoint before = clock.now();
    CHECK(clock.now() >= before);
    CHECK(before.time_since_epoch() > 0s);
}
