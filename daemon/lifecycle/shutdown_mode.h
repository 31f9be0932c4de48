// How a process that was asked to end goes about it. Pure: one rule.
//
//     SIGTERM, SIGINT   leave the cluster; with leave_on_shutdown = false as SIGUSR1
//     SIGUSR1           hand leadership over, save state, and go without a leave: back at once
//
// A second request to leave, while one is under way, ends at once.
#pragma once

#include <cstdint>

namespace muster {

enum class Ending : std::uint8_t {
    None,      // it runs
    HandOver,  // without a leave
    Leave,
    Now,
};

enum class EndingWish : std::uint8_t { End, Restart };

// What it does from now on. Never less than before: a restart does not call a leave off.
Ending ending_after(Ending before, EndingWish wish, bool leave_on_shutdown);

}  // namespace muster
