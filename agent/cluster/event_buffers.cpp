#include "agent/cluster/event_buffers.h"

#include <algorithm>
#include <utility>

#include "agent/cluster/config.h"
#include "agent/cluster/internal_queries.h"

namespace muster::cluster {

void witness_unused(LamportClock& clock, LamportTime time, bool joining) {
    if (time > 0 && time != max_lamport_time && (joining || is_credible(clock.time(), time))) {
        clock.witness(time - 1);
    }
}

// The weight limit allows one event of maximum size in every slot.
EventBuffers::EventBuffers(std::size_t event_buffer, std::size_t query_buffer)
    : events_(event_buffer, event_buffer * (sizeof(EventKey) + user_event_size_ceiling)),
      queries_(query_buffer) {
    event_clock_.increment();
    query_clock_.increment();
}

EventBuffers::Events::Verdict EventBuffers::record_event(LamportTime ltime, BytesView name,
                                                         BytesView payload) {
    const bool fits = name.size() + payload.size() <= user_event_size_ceiling;
    if (!fits || !is_credible(event_clock_.time(), ltime)) {
        return Events::Verdict::Duplicate;
    }
    event_clock_.witness(ltime);
    return events_.insert(event_clock_.time(), ltime, {Bytes(name), Bytes(payload)});
}

bool EventBuffers::mark_seen(LamportTime ltime) {
    const auto lap = static_cast<std::uint8_t>(1 + ltime / laps_.size() % 255);
    return std::exchange(laps_[ltime % laps_.size()], lap) != lap;
}

bool EventBuffers::receive(const UserEvent& event) {
    const bool is_first = mark_seen(event.ltime);
    const Events::Verdict verdict =
        record_event(event.ltime, event.name, event.payload.value_or(BytesView()));
    // An event that predates the local join does not count as missed.
    if (is_first && verdict == Events::Verdict::TooOld && event.ltime >= events_.minimum()) {
        ++missed_events_;
    }
    return verdict == Events::Verdict::New;
}

bool EventBuffers::receive(const Query& query) {
    if (!is_credible(query_clock_.time(), query.ltime)) {
        return false;
    }
    query_clock_.witness(query.ltime);
    if (query.name != beacon_query) {
        persistent_query_time_ = std::max(persistent_query_time_, after(query.ltime));
    }
    return queries_.insert(query_clock_.time(), query.ltime, query.id) == Queries::Verdict::New;
}

void EventBuffers::witness(LamportTime events, LamportTime queries, bool joining) {
    witness_unused(event_clock_, events, joining);
    const LamportTime before = query_clock_.time();
    witness_unused(query_clock_, queries, joining);
    if (query_clock_.time() != before) {
        persistent_query_time_ = query_clock_.time();
    }
}

void EventBuffers::merge(const PushPull& state, std::vector<IncomingEvent>& new_events) {
    for (const PushPull::Slot& slot : state.events) {
        for (const PushPull::Event& event : slot.events) {
            mark_seen(slot.ltime);
            if (record_event(slot.ltime, event.name, event.payload) == Events::Verdict::New) {
                new_events.push_back(
                    {slot.ltime, Bytes(event.name), Bytes(event.payload), /*coalesce=*/false});
            }
        }
    }
}

// See docs/protocol/serf.md section 12.
void EventBuffers::restore(LamportTime events, LamportTime queries,
                           const std::vector<IncomingEvent>& delivered) {
    event_clock_.witness(events);
    query_clock_.witness(queries);
    persistent_query_time_ = query_clock_.time();
    events_.ignore_before(after(events));
    queries_.ignore_before(after(queries));
    for (const IncomingEvent& event : delivered) {
        record_event(event.ltime, event.name, event.payload);
    }
}

void EventBuffers::ignore_events_before(LamportTime ltime) {
    if (ltime != max_lamport_time) {
        events_.ignore_before(ltime);
    }
}

void EventBuffers::fill(PushPull& state) const {
    state.event_ltime = event_clock_.time();
    state.query_ltime = query_clock_.time();
    const auto& slots = events_.slots();
    state.slots = slots.size();
    for (std::size_t i = 0; i < slots.size(); ++i) {
        if (slots[i].items.empty()) {
            continue;
        }
        PushPull::Slot slot;
        slot.position = i;
        slot.ltime = slots[i].ltime;
        for (const EventKey& event : slots[i].items) {
            slot.events.push_back({event.name, event.payload});
        }
        state.events.push_back(std::move(slot));
    }
}

}  // namespace muster::cluster
