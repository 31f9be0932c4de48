// ServiceController serves the API's requests about this agent's own instances.
#pragma once

#include "agent/api/backend/services.h"
#include "agent/api/backend/status.h"
#include "agent/runtime/reply_barrier.h"
#include "agent/runtime/service_monitor.h"

namespace muster {

class ServiceController final : public api::ServiceBackend {
public:
    ServiceController(const EventLoop& loop, const NodeDriver& driver, ServiceMonitor& monitor,
                      ReplyBarrier& barrier, std::uint64_t seed)
        : loop_(loop), driver_(driver), monitor_(monitor), barrier_(barrier), seed_(seed) {}

    bool has_joined() const override { return driver_.node().has_joined(); }
    bool is_loading() const override { return driver_.node().is_loading_services(); }
    std::vector<api::InstanceInfo> local_instances() const override;
    std::optional<std::uint32_t> instance_user(const services::InstanceName& name) const override;
    std::uint64_t pick_seed() const override { return seed_; }
    Result<Detach> attach(const api::ServiceAttachRequest& request, std::int32_t pid,
                          std::function<void()> on_revoked) override;
    void report(const api::ServiceReportRequest& request,
                std::function<void(const Result<void>&)> done) override;
    void drain(const api::ServiceDrainRequest& request,
               std::function<void(const Result<void>&)> done) override;
    void when_announced(std::function<void()> done) override;

    // Returns the stats section `services`. It is empty if this agent has never had an instance.
    api::Stats::mapped_type stats() const;

private:
    api::CheckState check_state(const services::Check& check) const;
    api::CheckInfo check_info(const services::LocalInstances::Entry& entry) const;

    const EventLoop& loop_;
    const NodeDriver& driver_;
    ServiceMonitor& monitor_;
    ReplyBarrier& barrier_;
    const std::uint64_t seed_;
};

}  // namespace muster
