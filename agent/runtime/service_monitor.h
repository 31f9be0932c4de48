// ServiceMonitor runs the health checks of this agent's instances, and tells the node which of them
// pass. The rules are in agent/services/local_instances.h.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/runtime/event_loop.h"
#include "agent/runtime/node_driver.h"
#include "agent/services/local_instances.h"
#include "agent/services/runner/check_runner.h"

namespace muster {

class ServiceMonitor {
public:
    struct Counters {
        std::uint64_t runs = 0;
        std::uint64_t passes = 0;
    };

    ServiceMonitor(EventLoop& loop, NodeDriver& driver, LogFn log, std::uint64_t seed);

    // Starts the checks. REQUIRES: the node has started with services::initial_tags(specs).
    void start(TimePoint now, const std::vector<services::Spec>& specs);
    // Applies the instances and the tags of a reloaded configuration, and returns a phrase for each
    // changed instance. They share the node's metadata, so either both are applied or neither.
    Result<std::vector<std::string>> configure(const std::vector<services::Spec>& specs,
                                               const cluster::Tags& tags);

    // See LocalInstances::attach(). Returns the function that detaches. That function gives the
    // node no input, so it may be called at any time, even after this object is destroyed.
    // `on_revoked` is posted to the loop if configure() ends the attachment.
    Result<std::function<void()>> attach(const services::InstanceName& name, std::uint16_t port,
                                         std::optional<std::uint32_t> weight,
                                         std::function<void()> on_revoked);
    std::optional<Error> report(const services::InstanceName& name, services::CheckResult result);

    void tick(TimePoint now);
    TimePoint next_deadline() const;

    const services::LocalInstances& instances() const { return instances_; }
    const Counters& counters() const { return counters_; }

private:
    std::optional<Error> open_runner();
    void run(TimePoint now, const services::LocalInstances::Run& check);
    void publish();
    void log_changes();

    EventLoop& loop_;
    NodeDriver& driver_;
    const LogFn log_;
    services::LocalInstances instances_;
    std::unique_ptr<services::CheckRunner> runner_;  // null until a check has to run
    TimePoint publish_at_ = never;                   // set after a detach
    std::map<services::InstanceName, bool> logged_;  // whether each check passed, as last logged
    std::map<services::LocalInstances::Ticket, std::function<void()>> on_revoked_;
    Counters counters_;
    const std::shared_ptr<ServiceMonitor*> self_ = std::make_shared<ServiceMonitor*>(this);
};

}  // namespace muster
