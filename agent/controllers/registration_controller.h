// RegistrationController serves the API's requests about registered instances. It gives them to
// the monitor, which runs their checks, and to the snapshot. The rules are in
// agent/frontends/registry.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include "agent/frontends/api/backend/registrations.h"
#include "agent/frontends/api/backend/services.h"
#include "agent/frontends/registry/config.h"
#include "agent/frontends/registry/registry.h"
#include "agent/platform/net/resolver.h"
#include "agent/runtime/reply_barrier.h"
#include "agent/runtime/service_monitor.h"

namespace muster {

class RegistrationController final : public api::RegistrationBackend {
public:
    struct Dependencies {
        EventLoop& loop;
        const NodeDriver& driver;
        ServiceMonitor& monitor;
        api::ServiceBackend& instances;
        store::Snapshotter& snapshotter;
        ReplyBarrier& barrier;
        LogFn log;
    };

    RegistrationController(Dependencies dependencies, const registry::Config& config);

    // Takes the registrations out of `snapshot`. Returns the `declared` instances, followed by the
    // registered ones, for ServiceMonitor::start().
    std::vector<services::Spec> restore(Snapshot& snapshot, std::vector<services::Spec> declared);

    void add(const api::Registration& registration, Done done) override;
    Result<api::RegistrationReply> apply(const api::DeregisterRequest& request) override;
    Result<api::RegistrationReply> apply(const api::MaintenanceRequest& request) override;
    Result<api::RegistrationReply> apply(const api::CheckUpdateRequest& request) override;
    Result<api::RegistrationReply> apply(const api::CheckRegisterRequest& request) override;
    Result<api::RegistrationReply> apply(const api::CheckDeregisterRequest& request) override;
    void sync(std::function<void()> done) override;

    // Removes expired instances.
    void tick(TimePoint now);
    TimePoint next_deadline() const { return registry_.all().empty() ? never : review_at_; }

private:
    Result<services::Spec> admit(const api::Registration& registration) const;
    Result<api::RegistrationReply> put(const api::Registration& registration,
                                       const Endpoint& resolved);
    Result<api::RegistrationReply> commit(registry::Registry next);
    void forget_displaced();
    void readdress(const Bytes& host, const net::Resolved& answer);

    const Dependencies agent_;
    const bool is_enabled_;
    registry::Registry registry_;
    TimePoint review_at_ = {};
};

}  // namespace muster
