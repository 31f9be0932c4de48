// EventQueue holds the simulator's future events, ordered by time.
//
// Events with the same time keep the order in which they were scheduled. The order is therefore
// total, which makes runs deterministic. Events are plain values in one vector, so scheduling does
// not allocate in the steady state.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "swim/base/assert.h"
#include "swim/base/time.h"

namespace muster::sim {

// Identifies a simulated machine, counting from 0. It survives restarts and address changes.
using HostId = std::uint32_t;

struct Event {
    enum class Kind : std::uint8_t {
        Datagram,  // a datagram arrives at its address
        Work,      // a slow host finishes processing one datagram
        Wake,      // a node's deadline expires
        Stream,    // a connection advances; `step` specifies how
        Seeds,     // the resolver returns the seeds
        Disk,      // a disk write completes
        Call,      // a callback from World::after() is due
    };
    TimePoint at;
    std::uint64_t sequence = 0;
    std::uint64_t item = 0;  // the parcel, connection, run or callback, depending on `kind`
    HostId host = 0;         // the host on which the event happens
    Kind kind = Kind::Call;
    std::uint8_t step = 0;
    bool worked = false;  // Stream only: a slow host's processing delay has been applied
};

class EventQueue {
public:
    void push(Event event) {
        event.sequence = ++sequence_;
        heap_.push_back(event);
        std::ranges::push_heap(heap_, later);
    }

    bool empty() const { return heap_.empty(); }
    std::size_t size() const { return heap_.size(); }

    // REQUIRES: !empty()
    const Event& next() const { return heap_.front(); }

    // REQUIRES: !empty()
    Event pop() {
        MUSTER_ASSERT(!heap_.empty());
        std::ranges::pop_heap(heap_, later);
        const Event event = heap_.back();
        heap_.pop_back();
        return event;
    }

private:
    static constexpr auto later = [](const Event& a, const Event& b) {
        return a.at != b.at ? a.at > b.at : a.sequence > b.sequence;
    };

    std::vector<Event> heap_;
    std::uint64_t sequence_ = 0;
};

}  // namespace muster::sim
