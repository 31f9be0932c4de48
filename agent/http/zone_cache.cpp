#include "agent/http/zone_cache.h"

#include <utility>

#include "agent/api/protocol/services.h"

namespace muster::http {

namespace {

dns::Zone make_zone(const api::ServicesReply& reply, const api::MembersReply& view) {
    std::vector<dns::Zone::Instance> instances;
    instances.reserve(reply.instances.size());
    for (const api::InstanceInfo& each : reply.instances) {
        instances.push_back({.service = each.service,
                             .endpoint = each.endpoint(),
                             .weight = static_cast<std::uint16_t>(each.weight),
                             .healthy = each.healthy,
                             .suspect = each.suspect,
                             .tags = each.instance_tags,
                             .awaits_tags = reply.loading && each.undescribed && each.healthy});
    }
    std::vector<dns::Zone::Member> members;
    for (const api::MemberInfo& member : view.members)
        if (member.status != "left")
            members.push_back({member.name, member.endpoint});
    return dns::Zone(instances, members, reply.loading && !reply.incomplete.empty());
}

}  // namespace

ZoneCache::ZoneCache(os::Clock& clock, ApiClient& client)
    : clock_(clock), client_(client), cache_(std::bind_front(&ZoneCache::fetch, this)) {}

void ZoneCache::get(std::function<void(const dns::Zone*)> use) {
    cache_.get(clock_.now(), [callback = std::move(use)](const Result<Cache::Shared>& cached) {
        callback((*cached)->get());
    });
}

void ZoneCache::fetch(const Done& done) {
    client_.call(api::commands::members, {}, [this, done](Result<api::MembersReply> view) {
        if (!view)
            done(SharedZone());
        else if (index_ && index_ == view->index)
            done(zone_);
        else
            rebuild(*std::move(view), done);
    });
}

void ZoneCache::rebuild(api::MembersReply members, const Done& done) {
    client_.call(api::commands::services, {},
                 [this, done, view = std::move(members)](const Result<api::ServicesReply>& reply) {
                     zone_ = reply ? std::make_shared<const dns::Zone>(make_zone(*reply, view))
                                   : nullptr;
                     // Joining and loading can end by a timeout, which does not change the view.
                     index_ = reply && !reply->loading ? view.index : std::nullopt;
                     done(zone_);
                 });
}

}  // namespace muster::http
