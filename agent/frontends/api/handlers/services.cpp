#include "agent/frontends/api/protocol/services.h"

#include "agent/frontends/api/handlers/all.h"
#include "agent/frontends/api/handlers/catalog_cache.h"

namespace muster::api {

namespace {

// An empty list would make a proxy drop all of its backends.
Error not_joined_error() {
    return {"not joined yet: this agent does not know the cluster's services (see `muster doctor`)",
            ErrorCode::NotJoined};
}

void continue_list(const std::shared_ptr<InstanceList>& list, const Call<ServicesReply>& call) {
    if (const std::optional<Result<SharedBytes>>& body = list->advance())
        return *body ? call.reply_encoded(**body) : call.fail(body->error());
    call.caller().continue_later([list, call] { continue_list(list, call); });
}

class ServiceHandlers {
public:
    explicit ServiceHandlers(Backend& backend) : backend_(backend), cache_(backend) {}

    void list(const ServicesRequest& request, const Call<ServicesReply>& call) {
        if (request.local)
            return call.reply({backend_.members.index(), local_instances(request)});
        if (!backend_.services.routing_table()->has_joined)
            return call.fail(not_joined_error());
        if (!request.tags.empty() || !request.instance_tags.empty() || !request.meta.empty())
            call.caller().yield();  // the reply is not cached
        continue_list(cache_.list(request, call.caller().encoding()), call);
    }

    void pick(const PickRequest& request, const Call<PickReply>& call) {
        if (!backend_.services.routing_table()->has_joined)
            return call.fail(not_joined_error());
        if (request.count > 1)
            call.caller().yield();
        const Result<SharedBytes> body = cache_.pick(request, call.caller().encoding());
        body ? call.reply_encoded(*body) : call.fail(body.error());
    }

private:
    std::vector<InstanceInfo> local_instances(const ServicesRequest& request) const {
        std::vector<InstanceInfo> all = backend_.services.local_instances();
        std::erase_if(all, [&](const InstanceInfo& each) {
            return (!request.name.empty() && each.service != request.name) ||
                   (request.healthy && !each.healthy) ||
                   !services::has_instance_tags(each.instance_tags, request.instance_tags) ||
                   !services::has_tags(each.meta, request.meta) ||
                   !services::has_tags(backend_.members.tags(), request.tags);
        });
        return all;
    }

    Backend& backend_;
    CatalogCache cache_;
};

}  // namespace

void add_service_handlers(Router& router, Backend& backend) {
    auto& handlers = router.make<ServiceHandlers>(backend);
    router.add(commands::services, &ServiceHandlers::list, handlers);
    router.add(commands::pick, &ServiceHandlers::pick, handlers);
}

}  // namespace muster::api
