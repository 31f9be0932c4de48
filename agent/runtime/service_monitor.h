// ServiceMonitor runs the health checks of this agent's instances, and tells the node which of them
// pass. The rules are in agent/features/services/local_instances.h.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "agent/features/services/local_instances.h"
#include "agent/features/services/runner/check_runner.h"
#include "agent/runtime/event_loop.h"
#include "agent/runtime/host_names.h"
#include "agent/runtime/node_driver.h"
#include "agent/storage/store/snapshotter.h"

namespace muster {

class ServiceMonitor {
public:
    struct Counters {
        std::uint64_t runs = 0;
        std::uint64_t passes = 0;
    };

    ServiceMonitor(EventLoop& loop, NodeDriver& driver, store::Snapshotter& snapshotter, LogFn log,
                   std::uint64_t seed);

    // Creates the checks with their saved state, and returns the instances that the node must start
    // with. A registered instance is left out if it has lost its name or its room.
    // REQUIRES: load_saved_checks() was called for `node`.
    std::vector<services::Offer> start(const std::vector<services::Spec>& specs,
                                       const NodeConfig& node);
    // Records the time of the agent's exit. Call it before the final snapshot.
    void stop() { stopped_at_ = loop_.now(); }
    // Applies the instances and the tags of a reloaded configuration, and returns a phrase for each
    // changed instance. They share the node's metadata, so either both are applied or neither.
    Result<std::vector<std::string>> configure(const std::vector<services::Spec>& specs,
                                               const cluster::Tags& tags);
    // See Publication::check_restart_as_voter().
    Result<void> check_restart_as_voter(const std::vector<services::Spec>& specs,
                                        const cluster::Tags& tags, bool extra_instances) const;
    // Replaces all registered instances, or changes nothing.
    Result<void> set_registered(const std::vector<services::Spec>& specs);
    // The monitor resolves the host names of all instances, but readdresses only the configured
    // ones. It passes each answer to `on_answer`, for the registered ones.
    void on_host_answer(HostNames::OnAnswer on_answer) { on_host_answer_ = std::move(on_answer); }
    HostNames& host_names() { return host_names_; }

    // See LocalInstances::attach(). Returns the function that detaches. That function gives the
    // node no input, so it may be called at any time, even after this object is destroyed.
    // `on_revoked` is posted to the loop if configure() ends the attachment.
    Result<std::function<void(bool planned)>> attach(const services::InstanceName& name,
                                                     const services::AttachTerms& terms,
                                                     std::function<void()> on_revoked);
    Result<void> report(const services::InstanceName& name, services::CheckResult result,
                        std::string_view check_id = {});
    // See LocalInstances::drain(). The next snapshot stores it. It ends after `time`, unless that
    // is zero.
    Result<void> drain(const services::InstanceName& name, bool is_on, Duration time = {});
    // See LocalInstances::edit_tags(). The next snapshot stores it.
    Result<void> edit_tags(const services::InstanceName& name, std::span<const Bytes> add,
                           std::span<const Bytes> remove, bool reset);
    // Gives the node the current instances without waiting for the next tick.
    void publish();

    void tick(TimePoint now);
    TimePoint next_deadline() const;

    const services::LocalInstances& instances() const { return instances_; }
    // Returns true if another member has a healthy instance of `service`, has the `required` tags
    // and is not suspected.
    bool is_offered_elsewhere(BytesView service, const cluster::Tags& required = {}) const;
    const Counters& counters() const { return counters_; }

private:
    void add_declared(TimePoint now, const std::vector<services::Spec>& specs);
    TimePoint processes_from() const;
    Result<void> open_runner();
    void run(TimePoint now, const services::LocalInstances::Run& check);
    bool can_spare(BytesView service) const;
    void end_due_drains(TimePoint now);
    void review_damping();
    void log_changes();
    void watch_host_names();
    void readdress(const Bytes& host, const net::Resolved& answer);

    EventLoop& loop_;
    NodeDriver& driver_;
    store::Snapshotter& snapshotter_;
    const LogFn log_;
    services::LocalInstances instances_;
    HostNames host_names_;
    HostNames::OnAnswer on_host_answer_;
    std::set<Bytes> unresolved_;                     // the host names that have been logged as such
    std::unique_ptr<services::CheckRunner> runner_;  // null until a check has to run
    TimePoint publish_at_ = never;                   // set after a detach
    TimePoint save_at_ = never;                      // set after a heartbeat
    std::map<services::InstanceName, TimePoint> drain_ends_;
    std::uint64_t published_revision_ = 0;
    std::map<services::InstanceName, bool> logged_;  // whether each check passed, as last logged
    std::map<services::LocalInstances::Ticket, std::function<void()>> on_revoked_;
    // The view in which a withheld instance was last found to be dispensable, if there is one.
    std::optional<std::uint64_t> reviewed_index_;
    TimePoint reviewed_at_;
    std::optional<TimePoint> stopped_at_;
    Counters counters_;
    const std::shared_ptr<ServiceMonitor*> self_ = std::make_shared<ServiceMonitor*>(this);
};

}  // namespace muster
