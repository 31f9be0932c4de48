// `muster kv`.
#pragma once

#include <thread>

#include "cli/command.h"
#include "swim/base/startup.h"

namespace muster::cli {

inline constexpr auto settings_poll_interval = std::chrono::milliseconds(50);

// Repeats `attempt`, which returns a Result, while an agent that has just started is not ready. A
// new cluster takes 10 s to conclude that it has no settings.
template <class Attempt>
auto retry_until_ready(const Context& context, const Attempt& attempt) {
    const Clock::time_point deadline = Clock::now() + client_startup_wait;
    for (int round = 0;; ++round) {
        auto result = attempt();
        if (result || result.error().code != ErrorCode::NotJoined || Clock::now() >= deadline)
            return result;
        if (round == 20)
            context.warn("waiting for the agent to find its cluster's settings");
        std::this_thread::sleep_for(settings_poll_interval);
    }
}

void add_kv_commands(CommandTable& table);

}  // namespace muster::cli
