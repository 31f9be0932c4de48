#include "agent/api/handlers/catalog_cache.h"

#include <algorithm>
#include <vector>

namespace muster::api {

namespace {

using services::Instance;

services::Catalog catalog_of(const MemberBackend& members) {
    std::vector<MemberView> views;
    members.list(views);
    std::vector<services::Host> hosts;
    hosts.reserve(views.size());
    for (const MemberView& view : views) {
        hosts.push_back({view.name, view.endpoint, view.tags, view.status, view.suspect,
                         view.held_until.has_value()});
    }
    return services::Catalog(hosts);
}

std::optional<Duration> round_trip_to(const MemberBackend& members, const Bytes& member) {
    const std::optional<cluster::Coordinate> here = members.coordinate(members.self());
    const std::optional<cluster::Coordinate> there = members.coordinate(member);
    return here && there ? std::optional(cluster::distance(*here, *there)) : std::nullopt;
}

services::Strategy strategy_of(const PickRequest& request) {
    using enum services::Strategy;
    if (request.key)
        return Key;
    return request.by == "random" ? Random : request.by == "nearest" ? Nearest : RoundRobin;
}

Error no_instance_error(const services::Catalog& catalog, const PickRequest& request) {
    const std::size_t known = catalog.find(request.name).size();
    if (known == 0)
        return {"no member offers service \"" + request.name + "\"", ErrorCode::NoInstance};
    return {"service \"" + request.name + "\" has no healthy instance" +
                (request.tags.empty() ? "" : " with these tags") + " (see `muster services " +
                request.name + "`)",
            ErrorCode::NoInstance};
}

template <class Reply>
SharedBytes shared_body(const Reply& reply, format::Encoding encoding) {
    return std::make_shared<std::string>(encode(reply, encoding));
}

}  // namespace

services::Picker& CatalogCache::current() {
    const MemberBackend& members = backend_->members;
    if (picker_ && index_ == members.index())
        return *picker_;
    if (!picker_) {
        picker_.emplace(
            members.self(),
            [&members](const Bytes& member) { return round_trip_to(members, member); },
            backend_->services.pick_seed());
    }
    index_ = members.index();
    lists_.clear();
    single_picks_.clear();
    picker_->set_catalog(catalog_of(members));
    return *picker_;
}

SharedBytes CatalogCache::list(const ServicesRequest& request, format::Encoding encoding) {
    const services::Catalog& catalog = current().catalog();
    const auto instances = request.name.empty() ? catalog.all() : catalog.find(request.name);
    SharedBytes uncached;
    SharedBytes& body =
        request.tags.empty() && !instances.empty()
            ? lists_[{request.name, request.healthy}][static_cast<std::size_t>(encoding)]
            : uncached;
    if (body)
        return body;
    ServicesReply reply{.index = index_};
    for (const Instance& instance : instances)
        if ((instance.healthy() || !request.healthy) && instance.has_tags(request.tags))
            reply.instances.emplace_back(InstanceInfo::of(instance)).tags = *instance.tags;
    body = shared_body(reply, encoding);
    return body;
}

Result<SharedBytes> CatalogCache::pick(const PickRequest& request, format::Encoding encoding) {
    services::Picker& picker = current();
    const std::vector<const Instance*> picked =
        picker.pick({.service = request.name,
                     .strategy = strategy_of(request),
                     .key = request.key ? BytesView(*request.key) : BytesView(),
                     .count = std::max<std::size_t>(request.count, 1),
                     .tags = request.tags});
    if (picked.empty())
        return no_instance_error(picker.catalog(), request);
    SharedBytes uncached;
    SharedBytes& body = picked.size() == 1
                            ? single_picks_[picked.front()][static_cast<std::size_t>(encoding)]
                            : uncached;
    if (body)
        return body;
    PickReply reply;
    for (const Instance* instance : picked)
        reply.instances.push_back(InstanceInfo::of(*instance));
    body = shared_body(reply, encoding);
    return body;
}

}  // namespace muster::api
