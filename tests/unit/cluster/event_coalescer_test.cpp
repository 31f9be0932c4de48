#include "agent/core/cluster/user_events/event_coalescer.h"

#include <catch2/catch.hpp>
#include <string>

#include "tests/unit/cluster/support.h"

using namespace muster;
using namespace muster::cluster;
using namespace muster::cluster::test;

namespace {

struct CoalescerFixture {
    EventCoalescer coalescer{3s, 1s};
    std::vector<IncomingEvent> delivered;

    void add(Duration when, LamportTime ltime, const Bytes& name, const Bytes& payload = "",
             bool coalesce = true) {
        coalescer.add(at(when), {ltime, name, payload, coalesce}, delivered);
    }
    // Returns "name@ltime payload" for each event delivered since the last call.
    std::vector<std::string> take() {
        std::vector<std::string> said;
        said.reserve(delivered.size());
        for (const IncomingEvent& event : delivered)
            said.push_back(event.name + "@" + std::to_string(event.ltime) + " " + event.payload);
        delivered.clear();
        return said;
    }
    std::vector<std::string> tick(Duration when) {
        coalescer.tick(at(when), delivered);
        return take();
    }
};

}  // namespace

TEST_CASE("EventCoalescer: delivers the latest event per name after the quiescent period") {
    CoalescerFixture fixture;
    fixture.add(0s, 1, "deploy", "a");
    fixture.add(300ms, 3, "deploy", "c");
    fixture.add(600ms, 2, "deploy", "b");
    fixture.add(700ms, 4, "restart", "x");
    CHECK(fixture.coalescer.next_deadline() == at(1700ms));
    CHECK(fixture.tick(1700ms - 1ns).empty());
    CHECK(fixture.tick(1700ms) == Strings{"deploy@3 c", "restart@4 x"});
    CHECK(fixture.coalescer.next_deadline() == never);
    CHECK(fixture.tick(1h).empty());
}

TEST_CASE("EventCoalescer: flushes a continuous burst at the end of the period") {
    CoalescerFixture fixture;
    for (int i = 0; i < 40; ++i) {
        fixture.add(i * 100ms, static_cast<LamportTime>(i), "deploy");
        if (i == 29) {
            CHECK(fixture.take().empty());
            CHECK(fixture.coalescer.next_deadline() == at(3s));
        }
    }
    // The event at 3 s flushed the batch and started the next one.
    CHECK(fixture.take() == Strings{"deploy@29 "});
    CHECK(fixture.tick(4900ms) == Strings{"deploy@39 "});
}

TEST_CASE("EventCoalescer: delivers all events with the highest time in arrival order") {
    CoalescerFixture fixture;
    fixture.add(0s, 5, "deploy", "b");
    fixture.add(0s, 5, "deploy", "a");
    fixture.add(0s, 4, "deploy", "old");
    CHECK(fixture.tick(1s) == Strings{"deploy@5 b", "deploy@5 a"});
}

TEST_CASE("EventCoalescer: an event without the coalesce flag bypasses the batch") {
    CoalescerFixture fixture;
    fixture.add(0s, 5, "deploy", "held");
    fixture.add(500ms, 6, "deploy", "now", /*coalesce=*/false);
    CHECK(fixture.take() == Strings{"deploy@6 now"});
    CHECK(fixture.tick(1s) == Strings{"deploy@5 held"});
}

TEST_CASE("EventCoalescer: a period of zero disables coalescing") {
    auto [period, quiescent] = GENERATE(table<Duration, Duration>({{0s, 1s}, {3s, 0s}, {0s, 0s}}));
    EventCoalescer coalescer(period, quiescent);
    std::vector<IncomingEvent> delivered;
    coalescer.add(at(0s), {5, "deploy", "", true}, delivered);
    CHECK(delivered.size() == 1);
    CHECK(coalescer.next_deadline() == never);
}

TEST_CASE("EventCoalescer: flushes early when too many names are pending") {
    CoalescerFixture fixture;
    for (int i = 0; i < 1023; ++i)
        fixture.add(0s, 5, std::to_string(i));
    CHECK(fixture.delivered.empty());
    fixture.add(0s, 5, "one more");
    CHECK(fixture.delivered.size() == 1024);
    CHECK(fixture.coalescer.next_deadline() == never);
}
