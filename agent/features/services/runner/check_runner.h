// CheckRunner finds the addresses of a polled check, and runs it on a socket or as a process. No
// call waits for a check or a name server.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <vector>

#include "agent/features/services/runner/host_lookups.h"
#include "agent/features/services/runner/process_checks.h"
#include "agent/features/services/runner/socket_checks.h"

namespace muster::services {

class CheckRunner {
public:
    explicit CheckRunner(asio::io_context& io, net::NameService names = {});

    // Call once, before any other method.
    Result<void> open();
    // Call poll() when this is readable.
    int descriptor() const { return processes_.descriptor(); }

    // Starts a check of the instance at `instance`. `done` is called once, possibly during this
    // call, and may call only the const methods. REQUIRES: is_polled(spec.kind)
    void start(TimePoint now, const InstanceName& name, const Endpoint& instance,
               const CheckSpec& spec, const CheckDone& done);
    // Returns the time from which a check that needs a process should be started.
    TimePoint processes_from() const { return processes_.free_at(); }
    // Delivers the results of processes, and of the connections that are about to time out.
    void poll(TimePoint now);
    // Stops the checks that have timed out.
    void tick(TimePoint now);
    TimePoint next_deadline() const;

private:
    void start_at(TimePoint began, const InstanceName& name, std::vector<Endpoint> targets,
                  const CheckSpec& spec, const CheckDone& done);
    void request(TimePoint began, const InstanceName& name, const std::vector<Endpoint>& targets,
                 const CheckSpec& spec, unsigned redirects, const CheckDone& done);
    bool permits(TimePoint now, const TargetLimit& limit, const Endpoint& target);

    SocketChecks sockets_;
    ProcessChecks processes_;
    HostLookups hosts_;
    std::vector<Endpoint> own_addresses_;
    TimePoint own_addresses_expire_ = TimePoint::min();
};

}  // namespace muster::services
