// How long a starting agent looks for its cluster, and how long its clients wait for that.
#pragma once

#include <chrono>

namespace muster {

// After this long, an agent that has reached nobody serves what it knows.
inline constexpr std::chrono::seconds startup_period{10};
inline constexpr std::chrono::seconds client_startup_wait =
    startup_period + std::chrono::seconds(2);

}  // namespace muster
