// Tests SeenEvents through EventBuffers, which decides what to pass to it.
#include <catch2/catch.hpp>

#include "agent/core/cluster/user_events/event_buffers.h"

namespace {

using muster::cluster::Clocks;
using muster::cluster::EventBuffers;
using muster::cluster::LamportTime;

constexpr std::size_t small_window = 4;

bool deliver(EventBuffers& buffers, LamportTime ltime, muster::BytesView name = "e") {
    return buffers.receive(muster::cluster::UserEvent{false, ltime, name, {}});
}

// Returns the buffers of a node that joined a cluster whose event clock was at `ltime`.
EventBuffers joined_at(LamportTime ltime) {
    EventBuffers buffers(small_window, small_window);
    buffers.witness(ltime, 1, /*joining=*/true);
    buffers.ignore_events_before(ltime);
    return buffers;
}

// Every event up to the time `delivered` was delivered before the restart.
EventBuffers restarted(const EventBuffers& previous, LamportTime delivered,
                       std::size_t window = small_window) {
    EventBuffers buffers(window, window);
    buffers.restore(Clocks{0, delivered, 0}, previous.save(), {});
    return buffers;
}

}  // namespace

TEST_CASE("SeenEvents: each unused time that leaves the window is one missed event") {
    EventBuffers buffers = joined_at(10);
    CHECK(deliver(buffers, 11));
    CHECK(deliver(buffers, 11, "other"));
    CHECK(deliver(buffers, 13));
    CHECK(buffers.take_missed_events() == 0);  // 10 and 12 may still arrive
    buffers.witness(19, 1, /*joining=*/false);
    CHECK(buffers.take_missed_events() == 3);  // 10, 12 and 14
    CHECK(buffers.take_missed_events() == 0);
}

TEST_CASE("SeenEvents: an event that arrives too late counts once, even if its time was used") {
    EventBuffers buffers = joined_at(1);
    for (LamportTime ltime = 1; ltime <= 9; ++ltime)
        CHECK(deliver(buffers, ltime));
    CHECK_FALSE(deliver(buffers, 2));
    CHECK(buffers.take_missed_events() == 0);
    CHECK_FALSE(deliver(buffers, 2, "from the other side"));
    CHECK_FALSE(deliver(buffers, 2, "from the other side"));
    CHECK(buffers.take_missed_events() == 1);
}

TEST_CASE("SeenEvents: events that predate the first contact are not missed") {
    EventBuffers buffers(small_window, small_window);
    CHECK(deliver(buffers, 900));  // gossip can arrive before the first push/pull
    buffers.witness(1000, 1, /*joining=*/false);
    CHECK_FALSE(deliver(buffers, 500));
    CHECK(buffers.take_missed_events() == 0);
}

TEST_CASE("SeenEvents: memory is bounded, and forgotten events do not count as missed") {
    EventBuffers buffers = joined_at(1);
    for (LamportTime ltime = 1; ltime <= 6000; ++ltime)
        deliver(buffers, ltime);
    CHECK_FALSE(deliver(buffers, 1));
    CHECK(buffers.take_missed_events() == 0);
    CHECK(buffers.save().digests.size() == small_window);
}

TEST_CASE("SeenEvents: after a restart, only unseen events are delivered") {
    EventBuffers first = joined_at(10);
    deliver(first, 10);
    deliver(first, 12);
    EventBuffers second = restarted(first, 12);
    EventBuffers buffers = restarted(second, 12);
    CHECK_FALSE(deliver(buffers, 9));  // predates the join
    CHECK_FALSE(deliver(buffers, 10));
    CHECK_FALSE(deliver(buffers, 12));
    CHECK(deliver(buffers, 10, "other"));
    CHECK(deliver(buffers, 11));
    CHECK(buffers.take_missed_events() == 0);
}

TEST_CASE("SeenEvents: an undelivered event is accepted after a restart, but its time is used") {
    EventBuffers first = joined_at(10);
    deliver(first, 10);
    EventBuffers buffers = restarted(first, 9);
    CHECK(buffers.event_time() == 11);
    CHECK(deliver(buffers, 10));
}

TEST_CASE("SeenEvents: a larger buffer after a restart does not accept old events again") {
    EventBuffers first = joined_at(1);
    for (LamportTime ltime = 1; ltime <= 9; ++ltime)
        deliver(first, ltime);
    EventBuffers buffers = restarted(first, 9, /*window=*/100);
    CHECK_FALSE(deliver(buffers, 1));
}

TEST_CASE("SeenEvents: a restart keeps the unreported count") {
    EventBuffers first = joined_at(1);
    deliver(first, 9);
    EventBuffers buffers = restarted(first, 9);
    CHECK(buffers.take_missed_events() == 5);
}

TEST_CASE("SeenEvents: events that predate the first contact are not missed if they share a time") {
    EventBuffers buffers(small_window, small_window);
    buffers.witness(1000, 1, /*joining=*/false);
    CHECK_FALSE(deliver(buffers, 500));
    CHECK_FALSE(deliver(buffers, 500, "other"));
    CHECK(buffers.take_missed_events() == 0);
}

TEST_CASE("SeenEvents: a restart before the first contact does not start the count") {
    EventBuffers buffers = restarted(EventBuffers(small_window, small_window), 0);
    buffers.witness(1000, 1, /*joining=*/false);
    CHECK(buffers.take_missed_events() == 0);
    buffers.witness(1005, 1, /*joining=*/false);
    CHECK(buffers.take_missed_events() == 1);
}
