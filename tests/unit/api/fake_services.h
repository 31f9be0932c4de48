// A ServiceBackend whose answers a test sets, and that records the calls.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "agent/features/services/driver/service_directory.h"
#include "agent/features/services/routing_view.h"
#include "agent/frontends/api/backend/members.h"
#include "agent/frontends/api/backend/services.h"

namespace muster::api {

class FakeServices final : public ServiceBackend {
public:
    explicit FakeServices(const MemberBackend& members) : members_(members) {}

    bool joined = true;
    std::vector<InstanceInfo> local;
    std::map<std::string, std::uint32_t> users;  // by NAME or NAME.ID
    // "attach web", "detach web", "pass web" or "fail web". A detach may outlive this object.
    std::shared_ptr<std::vector<std::string>> calls = std::make_shared<std::vector<std::string>>();
    std::function<void()> revoke;  // of the last attachment

    std::shared_ptr<const services::RoutingTable> routing_table() const override {
        return view_.table({}, {.index = members_.index(), .has_joined = joined});
    }
    std::vector<InstanceInfo> local_instances() const override { return local; }
    std::optional<std::uint32_t> instance_user(const services::InstanceName& name) const override {
        const auto found = users.find(name.to_string());
        return found != users.end() ? std::optional(found->second) : std::nullopt;
    }
    std::uint64_t pick_seed() const override { return 1; }
    Result<Detach> attach(const ServiceAttachRequest& request, std::int32_t /*pid*/,
                          std::function<void()> on_revoked) override {
        revoke = std::move(on_revoked);
        calls->push_back("attach " + request.name);
        return Detach([log = calls, name = request.name](bool planned) {
            log->push_back((planned ? "stop " : "detach ") + name);
        });
    }
    void report(const ServiceReportRequest& request,
                std::function<void(const Result<void>&)> done) override {
        calls->push_back((request.up == true ? "pass " : "fail ") + request.name);
        done({});
    }
    void drain(const ServiceDrainRequest& request,
               std::function<void(const Result<void>&)> done) override {
        calls->push_back((request.undo ? "undrain " : "drain ") + request.name);
        done({});
    }
    void edit_tags(const ServiceTagsRequest& request,
                   std::function<void(const Result<ServiceTagsReply>&)> done) override {
        calls->push_back("tag " + request.name);
        done(ServiceTagsReply{request.add});
    }
    void when_announced(std::function<void()> done) override { done(); }

private:
    std::vector<services::Host> hosts() const {
        std::vector<MemberView> views;
        members_.list(views);
        std::vector<services::Host> all(views.size());
        std::ranges::transform(views, all.begin(), host_of);
        return all;
    }

    const MemberBackend& members_;
    mutable services::RoutingView view_{{}, [this] { return hosts(); }, {}};
};

}  // namespace muster::api
