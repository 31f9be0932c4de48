#include "agent/features/diagnostics/partition_detector.h"

#include <catch2/catch.hpp>

#include "agent/features/events/event.h"

using namespace muster;
using namespace std::chrono_literals;

namespace {

TimePoint at(Duration time) {
    return TimePoint(time);
}

}  // namespace

TEST_CASE("PartitionDetector: triggers below half of the members, but not at half") {
    const auto [alive, known, missing] = GENERATE(table<std::size_t, std::size_t, bool>({
        {1, 1, false},
        {1, 2, false},
        {1, 3, true},
        {2, 4, false},
        {2, 5, true},
        {3, 10, true},
        {5, 10, false},
        {10, 10, false},
    }));
    CAPTURE(alive, known);
    CHECK(events::Reachability{alive, known}.fewer_than_half() == missing);
    diagnostics::PartitionDetector part;
    part.enable_at(at(0s));
    CHECK(part.check(at(1s), {alive, known}).has_value() == missing);
    CHECK(part.since().has_value() == missing);
}

TEST_CASE("PartitionDetector: reports each threshold crossing once") {
    diagnostics::PartitionDetector missing;
    missing.enable_at(at(0s));
    CHECK_FALSE(missing.check(at(1s), {5, 10}));
    const auto gone = missing.check(at(2s), {4, 10});
    REQUIRE(gone);
    CHECK(gone->alive == 4);
    CHECK(gone->known == 10);
    CHECK(missing.since() == at(2s));
    CHECK_FALSE(missing.check(at(3s), {1, 10}));
    CHECK(missing.since() == at(2s));
    const auto back = missing.check(at(4s), {5, 10});
    REQUIRE(back);
    CHECK(back->alive == 5);
    CHECK_FALSE(missing.since());
    CHECK_FALSE(missing.check(at(5s), {10, 10}));
    // Reaped members no longer count as missing.
    CHECK(missing.check(at(6s), {4, 10}));
    CHECK(missing.check(at(7s), {4, 4}));
}

TEST_CASE("PartitionDetector: reports nothing during the startup grace period") {
    diagnostics::PartitionDetector missing;
    CHECK_FALSE(missing.check(at(1h), {1, 10}));  // not enabled yet
    missing.enable_at(at(10s));
    CHECK_FALSE(missing.check(at(9s), {1, 10}));
    CHECK_FALSE(missing.since());
    REQUIRE(missing.check(at(10s), {1, 10}));
    CHECK(missing.since() == at(10s));
    // An agent that reaches its peers within the grace period reports nothing.
    diagnostics::PartitionDetector quick;
    quick.enable_at(at(10s));
    CHECK_FALSE(quick.check(at(1s), {1, 10}));
    CHECK_FALSE(quick.check(at(11s), {9, 10}));
}

TEST_CASE("PartitionDetector: its events are members-missing and members-back") {
    CHECK(std::string(to_string(*events::kind_of(events::Reachability{3, 10}))) ==
          "members-missing");
    CHECK(std::string(to_string(*events::kind_of(events::Reachability{5, 10}))) == "members-back");
}
