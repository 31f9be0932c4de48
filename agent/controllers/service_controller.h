// ServiceController serves the API's requests about this agent's instances and its routing table.
#pragma once

#include "agent/controllers/status_source.h"
#include "agent/frontends/api/backend/services.h"
#include "agent/runtime/reply_barrier.h"
#include "agent/runtime/route_monitor.h"
#include "agent/runtime/service_monitor.h"

namespace muster {

class ServiceController final : public api::ServiceBackend, public StatusSource {
public:
    ServiceController(const EventLoop& loop, const NodeDriver& driver, ServiceMonitor& monitor,
                      RouteMonitor& routes, store::Snapshotter& snapshotter, ReplyBarrier& barrier,
                      std::uint64_t seed)
        : loop_(loop),
          driver_(driver),
          monitor_(monitor),
          routes_(routes),
          snapshotter_(snapshotter),
          barrier_(barrier),
          seed_(seed) {}

    std::shared_ptr<const services::RoutingTable> routing_table() const override {
        return routes_.table();
    }
    std::vector<api::InstanceInfo> local_instances() const override;
    std::optional<std::uint32_t> instance_user(const services::InstanceName& name) const override;
    std::uint64_t pick_seed() const override { return seed_; }
    Result<Detach> attach(const api::ServiceAttachRequest& request, std::int32_t pid,
                          std::function<void()> on_revoked) override;
    void report(const api::ServiceReportRequest& request,
                std::function<void(const Result<void>&)> done) override;
    void drain(const api::ServiceDrainRequest& request,
               std::function<void(const Result<void>&)> done) override;
    void edit_tags(const api::ServiceTagsRequest& request,
                   std::function<void(const Result<api::ServiceTagsReply>&)> done) override;
    void when_announced(std::function<void()> done) override;

    void add_stats(api::Stats& stats) const override;
    void add_findings(diagnostics::Report& report) const override;

private:
    // Like when_announced(), but first stores the change, and fails if it cannot.
    void when_stored_and_announced(std::function<void(const Result<void>&)> done);
    api::CheckState check_state(const services::Check& check) const;
    api::CheckInfo check_info(const services::LocalInstances::Entry& entry) const;

    const EventLoop& loop_;
    const NodeDriver& driver_;
    ServiceMonitor& monitor_;
    RouteMonitor& routes_;
    store::Snapshotter& snapshotter_;
    ReplyBarrier& barrier_;
    const std::uint64_t seed_;
};

}  // namespace muster
