#include "agent/frontends/api/protocol/services.h"

#include <fmt/format.h>

#include "agent/features/services/host_address.h"
#include "agent/frontends/api/protocol/local_services.h"

#include <algorithm>
#include <set>
#include <utility>

namespace muster::api {

namespace {

template <class Request>
Result<void> check_filter_sizes(const Request& request) {
    const std::pair<const char*, std::size_t> sizes[] = {
        {"Tags", request.tags.size()},
        {"InstanceTags", request.instance_tags.size()},
        {"Meta", request.meta.size()}};
    for (const auto& [field, size] : sizes) {
        if (size > max_tag_filters) {
            return Error{fmt::format("field {}: at most {} tags are allowed, got {}", field,
                                     max_tag_filters, size)};
        }
    }
    return {};
}

bool matches_description(const InstanceInfo& instance, const std::vector<Bytes>& instance_tags,
                         const format::TextMap& meta) {
    return services::has_instance_tags(instance.instance_tags, instance_tags) &&
           services::has_tags(instance.meta, meta);
}

bool matches_without_description(const InstanceInfo& instance, const ServicesRequest& request) {
    return (request.name.empty() || instance.service == request.name) &&
           (instance.healthy || instance.reserve || !request.healthy) &&
           (instance.tags ? services::has_tags(*instance.tags, request.tags)
                          : services::has_tags({}, request.tags));
}

}  // namespace

Result<void> InstanceInfo::validate() const {
    if (auto result = check_instance_name(service, id); !result)
        return result;
    if (!cluster::parse_service_address(addr))
        return Error{"field Addr: expected an IP address"};
    return port == 0 ? Error{"field Port is missing"} : check_port_or_weight(port, weight);
}

InstanceInfo InstanceInfo::of(const services::Instance& instance) {
    InstanceInfo info{.service = instance.name.service,
                      .id = instance.name.id,
                      .member = instance.member,
                      .addr = instance.endpoint.ip_text(),
                      .port = instance.endpoint.port(),
                      .weight = instance.weight,
                      .healthy = instance.healthy(),
                      .reason = instance.health,
                      .suspect = instance.suspect,
                      .extra = instance.extra,
                      .undescribed = !instance.description,
                      .backup = instance.backup,
                      .reserve = instance.tier == services::Tier::Reserve};
    if (instance.description)
        info.set_description(*instance.description);
    return info;
}

void InstanceInfo::set_description(services::Description description) {
    instance_tags = std::move(description.tags);
    meta = std::move(description.meta);
    registered_name = std::move(description.name);
    registered_id = std::move(description.id);
    host = std::move(description.host);
    listed_weight = description.listed_weight;
    no_port = !description.has_port;
    if (reason == services::Health::ZeroWeight && listed_weight != 0)
        reason = no_port ? services::Health::NoPort : services::Health::Unresolved;
}

bool InstanceInfo::has_endpoint() const {
    return !no_port && !services::is_unresolved(endpoint());
}

services::Tier InstanceInfo::tier() const {
    using enum services::Tier;
    if (reserve)
        return Reserve;
    if (!healthy)
        return Unusable;
    return backup ? Backup : Preferred;
}

void apply_tiers(std::vector<InstanceInfo>& instances) {
    services::for_each_with_best_tier(
        instances, [](const InstanceInfo& each) { return BytesView(each.service); },
        [](const InstanceInfo& each) { return each.tier(); },
        [](InstanceInfo& each, services::Tier best) {
            const services::Tier tier = each.tier();
            each.healthy = services::is_healthy(tier, best);
            each.backup = services::is_backup(tier, best);
            if (each.healthy)
                each.reason = services::Health::Healthy;
        });
}

Result<void> ServicesRequest::validate() const {
    if (auto result = name.empty() ? Result<void>() : check_instance_name(name, {}); !result)
        return result;
    return check_filter_sizes(*this);
}

Result<ServicesReply> select_instances(const ServicesReply& all, const ServicesRequest& request) {
    ServicesReply reply{.index = all.index, .loading = all.loading, .doubted = all.doubted};
    std::set<Bytes> incomplete(all.incomplete.begin(), all.incomplete.end());
    for (const InstanceInfo& each : all.instances) {
        if (!matches_without_description(each, request))
            continue;
        if (each.undescribed && request.needs_descriptions()) {
            if (each.reason != services::Health::Failed)
                incomplete.insert(each.member);
        } else if (matches_description(each, request.instance_tags, request.meta)) {
            reply.instances.push_back(each);
        }
    }
    apply_tiers(reply.instances);
    if (request.healthy)
        std::erase_if(reply.instances, [](const InstanceInfo& each) { return !each.healthy; });
    const bool has_healthy = std::ranges::any_of(reply.instances, &InstanceInfo::healthy);
    reply.incomplete.assign_range(incomplete);
    if (auto ready = check_list_ready(request, reply, has_healthy); !ready)
        return ready.error();
    return reply;
}

Result<void> check_list_ready(const ServicesRequest& request, const ServicesReply& reply,
                              bool has_healthy) {
    const bool must_wait = request.needs_descriptions() || (!request.name.empty() && !has_healthy);
    if (reply.loading && must_wait && !reply.incomplete.empty())
        return still_loading_error(reply.incomplete.front());
    return {};
}

Error still_loading_error(BytesView member) {
    return {"not ready yet: this agent is still fetching the instances of member \"" +
                format::printable(member) + "\"",
            ErrorCode::NotJoined};
}

Result<void> PickRequest::validate() const {
    if (auto result = check_instance_name(name, {}); !result)
        return result;
    if (!by.empty() && by != "round-robin" && by != "random" && by != "nearest")
        return Error{"'by' must be round-robin, random or nearest"};
    if (!by.empty() && key)
        return Error{"'by' and 'key' cannot be combined"};
    if (count > max_picks)
        return Error{"'n' must be at most " + std::to_string(max_picks) + " instances"};
    return check_filter_sizes(*this);
}

}  // namespace muster::api
