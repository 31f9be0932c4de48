// StandbyCalls carries the questions of hooks::Standby between agents, as remote calls.
//
// A question is "hook-progress NAME", and its answer is two numbers of milliseconds. It reveals
// nothing that `remote_access` protects, so every agent answers it.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "agent/features/hooks/runner/dispatcher.h"
#include "agent/runtime/event_loop.h"
#include "agent/runtime/node_driver.h"

namespace muster {

class StandbyCalls {
public:
    StandbyCalls(EventLoop& loop, NodeDriver& driver, const hooks::Dispatcher& dispatcher)
        : loop_(loop), driver_(driver), dispatcher_(dispatcher), started_at_(loop.now()) {}

    void ask(const std::string& hook, const Bytes& member,
             const std::function<void(const hooks::Progress&)>& done);
    // Returns false if the call is no such question.
    bool serve(const remote::Incoming& call);

private:
    EventLoop& loop_;
    NodeDriver& driver_;
    const hooks::Dispatcher& dispatcher_;
    const TimePoint started_at_;
};

}  // namespace muster
