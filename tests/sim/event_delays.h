// Measures how long user events take to reach every member. The `stragglers` experiment and its
// short form in repair_test.cpp share it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "agent/sim/world.h"

namespace muster::sim {

// Sends `count` events, ten a second and from each member in turn. Returns for each the time until
// the last member had it, or `timeout` if some member had not received it by then.
inline std::vector<Duration> event_delays(World& world, std::size_t count, Duration timeout) {
    struct SentEvent {
        TimePoint sent;
        std::size_t receivers = 0;
        Duration delay;
    };
    // The watch outlives this call.
    const auto events = std::make_shared<std::vector<SentEvent>>();
    const auto complete = std::make_shared<std::size_t>(0);
    world.watch([&world, events, complete](HostId, const Effects& effects) {
        for (const cluster::IncomingEvent& event : effects.user_events) {
            SentEvent& sent_event = events->at(std::stoul(event.name));
            if (++sent_event.receivers == world.size()) {
                sent_event.delay = world.now() - sent_event.sent;
                ++*complete;
            }
        }
    });
    for (std::size_t i = 0; i < count; ++i) {
        events->push_back({world.now(), 0, timeout});
        world.user_event(static_cast<HostId>(i % world.size()), std::to_string(i), "payload");
        world.run_for(std::chrono::milliseconds(100));
    }
    world.run_until([&] { return *complete == count; }, timeout);
    std::vector<Duration> delays;
    for (const SentEvent& sent_event : *events)
        delays.push_back(sent_event.delay);
    return delays;
}

}  // namespace muster::sim
