// CheckRunner runs TCP, HTTP and command checks. No call waits for a check. Commands are started
// and stopped as hooks are.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <optional>

#include "agent/process/process_pool.h"
#include "agent/services/runner/socket_checks.h"

namespace muster::services {

class CheckRunner {
public:
    explicit CheckRunner(asio::io_context& io) : sockets_(io) {}

    // Call once, before any other method.
    Result<void> open() { return pool_.open(); }
    // Call poll() when this is readable.
    int descriptor() const { return pool_.descriptor(); }

    // Starts the check of the instance at `target`. `done` is called once, possibly during this
    // call, and may call only next_deadline(). REQUIRES: is_polled(spec.check)
    void start(TimePoint now, const Spec& spec, const Endpoint& target, const CheckDone& done);
    // Delivers the results that are available.
    void poll(TimePoint now);
    // Stops the checks that have timed out.
    void tick(TimePoint now);
    TimePoint next_deadline() const;

private:
    Result<void> start_command(TimePoint now, const Spec& spec, const Endpoint& target,
                               const CheckDone& done);

    SocketChecks sockets_;
    process::ProcessPool pool_;
};

}  // namespace muster::services
