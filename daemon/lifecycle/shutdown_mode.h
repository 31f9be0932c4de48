// Chooses how the daemon shuts down after a signal. Pure.
//
//     SIGTERM, SIGINT   leave the cluster; with leave_on_shutdown = false, act as for SIGUSR1
//     SIGUSR1           transfer leadership, save state and exit without leaving, for a restart
//
// A second SIGTERM or SIGINT during shutdown exits immediately.
#pragma once

#include <cstdint>

namespace muster {

enum class Ending : std::uint8_t {
    None,      // not shutting down
    HandOver,  // exit without leaving the cluster
    Leave,
    Now,
};

enum class EndingWish : std::uint8_t { End, Restart };

// Returns the mode after `request`. The mode only escalates: a restart never cancels a leave.
Ending ending_after(Ending before, EndingWish wish, bool leave_on_shutdown);

}  // namespace muster
