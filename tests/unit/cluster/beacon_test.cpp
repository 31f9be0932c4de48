#include "agent/core/cluster/queries/beacon.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace muster::cluster;
using namespace std::chrono_literals;

namespace {
constexpr TimePoint start{1000s};
}

TEST_CASE("Beacon: sends every interval if it receives no beacon") {
    Beacon beacon("n1", 30s);
    beacon.start(start);
    const TimePoint first = beacon.next_deadline();
    CHECK(first >= start + 67s);
    CHECK(first < start + 83s);
    CHECK_FALSE(beacon.tick(first - 1ns));
    CHECK(beacon.tick(first));
    CHECK_FALSE(beacon.tick(first));
    CHECK(beacon.next_deadline() == first + 30s);
    CHECK_FALSE(beacon.due());
}

TEST_CASE("Beacon: tracks when the next beacon is due even if sending is disabled") {
    Beacon beacon("n1", 0s);
    beacon.start(start);
    CHECK(beacon.next_deadline() == never);
    beacon.receive(start, 7, "n2", 30s);
    CHECK(beacon.next_deadline() == never);
    CHECK(beacon.due() == start + 30s);
    // Duplicate and older beacons are ignored.
    beacon.receive(start + 5s, 7, "n2", 30s);
    beacon.receive(start + 5s, 6, "n2", 30s);
    CHECK(beacon.due() == start + 30s);
    beacon.receive(start + 31s, 8, "n2", 30s);
    CHECK(beacon.due() == start + 61s);
}

TEST_CASE("Beacon: its own beacon counts when gossiped back, and sending continues") {
    Beacon beacon("n1", 30s);
    beacon.start(start);
    const TimePoint first = beacon.next_deadline();
    REQUIRE(beacon.tick(first));
    beacon.receive(first + 1s, 1, "n1", 30s);
    CHECK(beacon.due() == first + 31s);
    CHECK(beacon.next_deadline() == first + 30s);
}

TEST_CASE("Beacon: the lowest name wins between simultaneous senders") {
    Beacon first("n1", 30s);
    Beacon second("n2", 30s);
    for (Beacon* each : {&first, &second}) {
        each->start(start);
        REQUIRE(each->tick(start + 90s));
    }
    first.receive(start + 91s, 2, "n2", 30s);
    second.receive(start + 91s, 1, "n1", 30s);
    CHECK(first.next_deadline() == start + 120s);
    CHECK(second.next_deadline() >= start + 91s + 67s);
}

TEST_CASE("Beacon: one missed beacon does not trigger sending") {
    Beacon beacon("n1", 30s);
    beacon.start(start);
    beacon.receive(start, 1, "n2", 30s);
    CHECK_FALSE(beacon.tick(start + 61s));
    beacon.receive(start + 61s, 3, "n2", 30s);
    CHECK(beacon.next_deadline() >= start + 61s + 67s);
}

TEST_CASE("Beacon: a follower uses the sender's interval, clamped to the valid range") {
    Beacon beacon("n1", 30s);
    beacon.start(start);
    beacon.receive(start, 1, "n2", 5min);
    CHECK(beacon.next_deadline() >= start + 7min);
    beacon.receive(start, 2, "n2", 1000h);
    CHECK(beacon.due() == start + max_beacon_interval);
    beacon.receive(start, 3, "n2", -1s);
    CHECK(beacon.due() == start + min_beacon_interval);
}
