// Reports the daemon's state to systemd, or to any manager that sets NOTIFY_SOCKET. If that
// variable is unset, sends nothing and creates no timer.
//
// Thread safety: call all methods on the event loop's thread. Reports are sent from that loop on
// purpose, so that a blocked loop stops the watchdog keep-alives.
#pragma once

#include "agent/agent.h"
#include "agent/platform/log/log.h"
#include "daemon/config/daemon_config.h"
#include "daemon/lifecycle/sd_notify.h"
#include "daemon/lifecycle/status_reporter.h"

namespace muster {

class SystemdService {
public:
    // Throws std::system_error if the timer cannot be created. REQUIRES: `log` outlives this.
    SystemdService(const ServiceConfig& config, const VariableLookup& variable, Log& log);
    ~SystemdService();
    SystemdService(const SystemdService&) = delete;
    SystemdService& operator=(const SystemdService&) = delete;

    // Starts periodic reports, which run within Agent::run(). REQUIRES: `agent` has been started.
    void start(Agent& agent);
    // Reports a reload. Call it in the loop iteration in which the reload ends.
    void reloading();
    // Reports that the agent will exit within `timeout`, plus a short grace period for hooks.
    void stopping(Duration timeout);

private:
    void tick(const Agent& agent);
    void wake_in(Duration time) const;

    NotifySocket socket_;
    StatusReporter reporter_;
    Log& log_;
    int timer_ = -1;
    bool warned_alone_ = false;
};

}  // namespace muster
