#include "agent/api/protocol/services.h"

#include <utility>

#include "agent/api/handlers/all.h"
#include "agent/api/handlers/catalog_cache.h"

namespace muster::api {

namespace {

// Ends the attachments of one connection when it closes.
class Attachments final : public SessionState {
public:
    Attachments() = default;
    ~Attachments() override { end(/*planned=*/false); }
    Attachments(const Attachments&) = delete;
    Attachments& operator=(const Attachments&) = delete;

    void add(ServiceBackend::Detach detach) { all_.push_back(std::move(detach)); }
    void end(bool planned) {
        for (const ServiceBackend::Detach& detach : std::exchange(all_, {}))
            detach(planned);
    }

private:
    std::vector<ServiceBackend::Detach> all_;
};

// An empty list would make a proxy drop all of its backends.
Error not_joined_error() {
    return {"not joined yet: this agent does not know the cluster's services (see `muster doctor`)",
            ErrorCode::NotJoined};
}

class ServiceHandlers {
public:
    explicit ServiceHandlers(Backend& backend) : backend_(backend), cache_(backend) {}

    void list(const ServicesRequest& request, const Call<ServicesReply>& call) {
        if (request.local)
            return call.reply({backend_.members.index(), local_instances(request)});
        if (!backend_.services.has_joined())
            return call.fail(not_joined_error());
        if (!request.tags.empty())
            call.caller().yield();  // the reply is not cached
        call.reply_encoded(cache_.list(request, call.caller().encoding()));
    }

    void pick(const PickRequest& request, const Call<PickReply>& call) {
        if (!backend_.services.has_joined())
            return call.fail(not_joined_error());
        if (request.count > 1)
            call.caller().yield();
        const Result<SharedBytes> body = cache_.pick(request, call.caller().encoding());
        body ? call.reply_encoded(*body) : call.fail(body.error());
    }

    void attach(const ServiceAttachRequest& request, const Call<NoBody>& call) {
        if (!authorize({request.name, request.id}, call))
            return;
        // Closing the connection makes the client attach again, under the new declaration.
        const auto disconnect = [client = call.client()] {
            if (const std::shared_ptr<Caller> caller = client.lock();
                caller && !caller->has_ended()) {
                caller->end();
            }
        };
        Result<ServiceBackend::Detach> detach = backend_.services.attach(request, disconnect);
        if (!detach)
            return call.fail(detach.error());
        call.caller().state<Attachments>()->add(*std::move(detach));
        backend_.services.when_announced(call.then([call] { call.reply(); }));
    }

    void detach(const NoBody& /*request*/, const Call<NoBody>& call) {
        call.caller().state<Attachments>()->end(/*planned=*/true);
        backend_.services.when_announced(call.then([call] { call.reply(); }));
    }

    void report(const ServiceReportRequest& request, const Call<NoBody>& call) {
        if (!authorize({request.name, request.id}, call))
            return;
        backend_.services.report(
            request, call.then([call](const Result<void>& outcome) { call.reply({}, outcome); }));
    }

private:
    std::vector<InstanceInfo> local_instances(const ServicesRequest& request) const {
        std::vector<InstanceInfo> all = backend_.services.local_instances();
        std::erase_if(all, [&](const InstanceInfo& each) {
            return (!request.name.empty() && each.service != request.name) ||
                   (request.healthy && !each.healthy) ||
                   !services::has_tags(backend_.members.tags(), request.tags);
        });
        return all;
    }

    // Fails the call and returns false unless the client may change the instance's health.
    bool authorize(const services::InstanceName& name, const UntypedCall& call) const {
        const Access& access = call.caller().access();
        if (access.may_change ||
            (access.uid && access.uid == backend_.services.instance_user(name))) {
            return true;
        }
        ++call.caller().stats().refused["permission"];
        call.fail(
            "permission denied: " + access.denial +
            (access.uid ? "; `user` in the service's [[provide]] table allows one more" : ""));
        return false;
    }

    Backend& backend_;
    CatalogCache cache_;
};

}  // namespace

void add_service_handlers(Router& router, Backend& backend) {
    auto& handlers = router.make<ServiceHandlers>(backend);
    router.add(commands::services, &ServiceHandlers::list, handlers);
    router.add(commands::pick, &ServiceHandlers::pick, handlers);
    router.add(commands::service_attach, &ServiceHandlers::attach, handlers).acts_at_once = true;
    router.add(commands::service_detach, &ServiceHandlers::detach, handlers).acts_at_once = true;
    router.add(commands::service_report, &ServiceHandlers::report, handlers).acts_at_once = true;
}

}  // namespace muster::api
