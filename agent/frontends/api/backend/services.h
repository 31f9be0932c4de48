// What the local API needs to serve this agent's instances and those of the whole cluster.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "agent/features/services/routing_table.h"
#include "agent/frontends/api/protocol/local_services.h"
#include "agent/frontends/api/protocol/services.h"

namespace muster::api {

class ServiceBackend {
public:
    // `planned` is true if the client asked to detach, and false if its connection just closed.
    using Detach = std::function<void(bool planned)>;

    virtual ~ServiceBackend() = default;

    // Returns the same object until something changes.
    virtual std::shared_ptr<const services::RoutingTable> routing_table() const = 0;
    // Returns the instances that this agent checks, with their checks, sorted by name.
    virtual std::vector<InstanceInfo> local_instances() const = 0;
    // Returns the instance's declared `user`, or nullopt if it has none.
    virtual std::optional<std::uint32_t> instance_user(
        const services::InstanceName& name) const = 0;
    // Returns a seed for random picks.
    virtual std::uint64_t pick_seed() const = 0;

    // Returns the function that ends the attachment. It may be called at any time, even after the
    // backend is destroyed. If a reload ends the attachment, `on_revoked` is called in a later
    // iteration of the event loop. `pid` is the client's process, or 0 if it is unknown.
    virtual Result<Detach> attach(const ServiceAttachRequest& request, std::int32_t pid,
                                  std::function<void()> on_revoked) = 0;
    // Calls `done` once a change of the instance's health is stored and announced.
    virtual void report(const ServiceReportRequest& request,
                        std::function<void(const Result<void>&)> done) = 0;
    // Calls `done` once the drain, or its end, is stored and announced.
    virtual void drain(const ServiceDrainRequest& request,
                       std::function<void(const Result<void>&)> done) = 0;
    // Calls `done` once the change is stored and announced.
    virtual void edit_tags(const ServiceTagsRequest& request,
                           std::function<void(const Result<ServiceTagsReply>&)> done) = 0;
    // Calls `done` once the member list has this agent's instances as they are now. It does not
    // wait for a join's quiet period.
    virtual void when_announced(std::function<void()> done) = 0;
};

}  // namespace muster::api
