// Chooses how the daemon shuts down after a signal. Pure.
//
//     SIGTERM, SIGINT   leave the cluster; with leave_on_shutdown = false, act as for SIGUSR1
//     SIGUSR1           transfer leadership, save state and exit without leaving, for a restart
//
// A second SIGTERM or SIGINT during shutdown exits immediately.
#pragma once

#include <cstdint>

namespace muster {

enum class ShutdownMode : std::uint8_t {
    None,            // not shutting down
    StopForRestart,  // exit without leaving the cluster
    Leave,
    Immediate,
};

enum class ShutdownRequest : std::uint8_t { Stop, Restart };

// Returns the mode after `request`. The mode only escalates: a restart never cancels a leave.
ShutdownMode next_shutdown_mode(ShutdownMode current, ShutdownRequest request,
                                bool leave_on_shutdown);

}  // namespace muster
