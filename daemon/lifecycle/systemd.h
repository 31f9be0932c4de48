// The service that this process is: says to systemd, or whoever else set NOTIFY_SOCKET, how it is.
// Without one it says nothing, and needs no timer.
//
// Lives on the agent's loop: a loop that stands still says nothing either, and the watchdog is not
// fed.
#pragma once

#include "agent/agent.h"
#include "agent/log/log.h"
#include "daemon/config/settings.h"
#include "daemon/lifecycle/sd_notify.h"
#include "daemon/lifecycle/status_reporter.h"

namespace muster {

class Service {
public:
    // Throws std::system_error if the kernel refuses a timer. REQUIRES: agent and log outlive it.
    Service(const ServiceSettings& settings, const Variable& variable, Log& log);
    ~Service();
    Service(const Service&) = delete;
    Service& operator=(const Service&) = delete;

    // REQUIRES: agent is started, and outlives this.
    void begin(Agent& agent);
    // The configuration is about to be read again, within this turn of the loop.
    void reloading();
    // The agent ends, within this time and a moment for its hooks.
    void stopping(Duration at_most);

private:
    void turn(const Agent& agent);
    void wake_in(Duration time) const;

    NotifySocket socket_;
    ServiceReports reports_;
    Log& log_;
    int timer_ = -1;
    bool said_alone_ = false;
};

}  // namespace muster
