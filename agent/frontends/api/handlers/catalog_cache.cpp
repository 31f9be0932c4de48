#include "agent/frontends/api/handlers/catalog_cache.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "swim/base/lists.h"

namespace muster::api {

namespace {

constexpr std::size_t max_cached_picks = 1024;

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

// Returns a member whose missing data could have changed the pick, or null.
const Bytes* awaited_member(const services::Catalog& catalog, const PickRequest& request,
                            const services::Picked& picked) {
    if (picked.undescribed)
        return &catalog.member(*picked.undescribed);
    return request.key || catalog.incomplete().empty() ? nullptr : &catalog.incomplete().front();
}

Error no_instance_error(const PickRequest& request, const services::Picked& picked,
                        const Bytes* awaited) {
    const bool has_filter =
        !request.tags.empty() || !request.instance_tags.empty() || !request.meta.empty();
    std::string text = "no member offers service \"" + request.name + "\"";
    if (picked.is_offered) {
        text = fmt::format("service \"{}\" has no healthy instance{} (see `muster services {}`)",
                           request.name, has_filter ? " with these tags" : "", request.name);
    }
    if (picked.ignored_extras > 0) {
        text += "; a pick by key ignores its " +
                pluralize(picked.ignored_extras, "extra instance", "extra instances");
    }
    if (awaited != nullptr)
        text += "; the data of member \"" + format::printable(*awaited) + "\" has not arrived";
    return {text, ErrorCode::NoInstance};
}

}  // namespace

services::Picker& CatalogCache::current() {
    const MemberBackend& members = backend_->members;
    const auto before = std::exchange(table_, backend_->services.routing_table());
    if (table_ == before)
        return *picker_;
    if (!picker_) {
        picker_.emplace(
            members.self(),
            [&members](const Bytes& member) { return round_trip_to(members, member); },
            backend_->services.pick_seed());
    }
    lists_.clear();
    single_picks_.clear();
    picker_->set_catalog(table_->catalog);
    return *picker_;
}

std::shared_ptr<InstanceList> CatalogCache::list(const ServicesRequest& request,
                                                 format::Encoding encoding) {
    current();
    const bool is_common =
        request.tags.empty() && request.instance_tags.empty() && request.meta.empty();
    const std::tuple key(request.name, request.healthy, request.described, encoding);
    if (const auto found = lists_.find(key); is_common && found != lists_.end())
        return found->second;
    auto made = std::make_shared<InstanceList>(
        table_->catalog, request,
        ServicesReply{
            .index = table_->index, .loading = table_->is_loading, .doubted = table_->doubted},
        encoding);
    if (is_common && !made->empty())
        lists_.emplace(key, made);
    return made;
}

Result<SharedBytes> CatalogCache::pick(const PickRequest& request, format::Encoding encoding) {
    services::Picker& picker = current();
    const services::Picked picked =
        picker.pick({.service = request.name,
                     .strategy = strategy_of(request),
                     .key = request.key ? BytesView(*request.key) : BytesView(),
                     .count = std::max<std::size_t>(request.count, 1),
                     .filter = {request.tags, request.instance_tags, request.meta}});
    const Bytes* const awaited = awaited_member(picker.catalog(), request, picked);
    // Without a key, any instance is better than a wait.
    if (awaited != nullptr && (picked.instances.empty() || request.key) && table_->is_loading)
        return still_loading_error(*awaited);
    if (picked.instances.empty())
        return no_instance_error(request, picked, awaited);

    PickReply reply{.ignored_extras = picked.ignored_extras, .incomplete = awaited != nullptr};
    const bool is_common =
        picked.instances.size() == 1 && reply.ignored_extras == 0 && !reply.incomplete;
    const services::Catalog::Ref first = picked.instances.front();
    const std::tuple key(first.member, first.entry, first.extra, encoding);
    if (const auto found = single_picks_.find(key); is_common && found != single_picks_.end())
        return found->second;
    for (const services::Catalog::Ref ref : picked.instances)
        reply.instances.push_back(InstanceInfo::of(picker.catalog().instance(ref)));
    SharedBytes body = std::make_shared<std::string>(encode(reply, encoding));
    if (is_common && single_picks_.size() < max_cached_picks)
        single_picks_.emplace(key, body);
    return body;
}

}  // namespace muster::api
