// An event loop for tests on real loopback sockets. It runs until a condition holds. The idle
// timeout exists only to stop a test that hangs.
#pragma once

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <chrono>
#include <functional>

#include "agent/platform/net/timer.h"
#include "agent/platform/os/clock.h"

namespace muster::test {

class Loop {
public:
    // Returns true once the condition holds, or false on timeout.
    bool run_until(const std::function<bool()>& condition) {
        for (int idle = 0; !condition();) {
            io.restart();
            if (io.run_one_for(std::chrono::milliseconds(50)) == 0 && ++idle == 400)
                return false;
        }
        return true;
    }
    // Runs all ready handlers.
    void poll() {
        io.restart();
        io.poll();
    }

    asio::io_context io;
    // Keeps the loop running, because another thread may still post a handler.
    asio::executor_work_guard<asio::io_context::executor_type> work{io.get_executor()};
    os::Clock clock;
};

}  // namespace muster::test
