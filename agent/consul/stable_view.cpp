#include "agent/consul/stable_view.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <tuple>
#include <utility>

namespace muster::consul {

namespace {

using api::InstanceInfo;

bool is_listed_before(const InstanceInfo& a, const InstanceInfo& b) {
    return std::tie(a.service, a.member, a.id) < std::tie(b.service, b.member, b.id);
}

struct PeerSummary {
    bool any_alive = false;
    bool self_leaves = false;
    std::set<BytesView> departed;  // members that are leaving or have left, including this one
};

PeerSummary summarize_peers(const std::vector<api::MemberInfo>& members) {
    PeerSummary peers;
    for (const api::MemberInfo& member : members) {
        if (member.status == "leaving" || member.status == "left")
            peers.departed.insert(member.name);
        if (!member.self.value_or(false))
            peers.any_alive = peers.any_alive || member.status == "alive";
        else
            peers.self_leaves = peers.departed.contains(member.name);
    }
    return peers;
}

// Adds `kept` to the sorted list `shown`, replacing the entries for the same instances.
void restore_instances(StableView::Instances kept, StableView::Instances& shown) {
    if (kept.empty())
        return;
    std::sort(kept.begin(), kept.end(), is_listed_before);
    StableView::Instances merged;
    std::set_union(kept.begin(), kept.end(), shown.begin(), shown.end(), std::back_inserter(merged),
                   is_listed_before);
    shown = std::move(merged);
}

// Like restore_instances(), but only for services that have no healthy instance in `shown`.
void restore_last_instances(StableView::Instances kept, StableView::Instances& shown) {
    std::set<BytesView> served;
    for (const InstanceInfo& each : shown)
        if (each.healthy)
            served.insert(each.service);
    std::erase_if(kept, [&](const InstanceInfo& each) { return served.contains(each.service); });
    restore_instances(std::move(kept), shown);
}

}  // namespace

Result<void> StableView::check_complete(TimePoint now, const api::ServicesReply& all,
                                        bool has_peer) {
    const auto any = [&all](auto predicate) {
        return std::any_of(all.instances.begin(), all.instances.end(), predicate);
    };
    const Duration uptime = now - started_at_;
    if (uptime < settle_time)
        return Error{"the agent has just started"};
    if (has_peer) {
        first_peer_at_ = first_peer_at_.value_or(now);
        const bool lacks_data = !all.incomplete.empty() || any([](const auto& each) {
            return each.healthy && each.undescribed;
        });
        if (lacks_data && now - *first_peer_at_ < peer_time)
            return Error{"the agent is still fetching the other members' services"};
        return {};
    }
    const bool has_healthy = any([](const auto& each) { return each.healthy; });
    const bool remembers_backends = any([](const auto& each) { return each.reason == "failed"; });
    if (remembers_backends ? !has_healthy || uptime < survivor_time
                           : !has_healthy && uptime < peer_time) {
        return Error{"the agent has reached no other member since its start (see `muster doctor`)"};
    }
    return {};
}

// A new instance is hidden until its description arrives, because its tags may disable it. One that
// clients already use keeps its last description.
StableView::Instances StableView::with_descriptions(Instances listed) const {
    for (InstanceInfo& each : listed) {
        if (!each.undescribed)
            continue;
        const auto last = std::lower_bound(shown_.begin(), shown_.end(), each, is_listed_before);
        if (last == shown_.end() || is_listed_before(each, *last))
            continue;
        each.set_description({last->instance_tags, last->meta, last->registered_name,
                              last->registered_id, last->host});
        each.undescribed = false;
    }
    std::erase_if(listed, [](const InstanceInfo& each) { return each.undescribed; });
    return listed;
}

// A leave is often part of a restart of the agent, during which its backends keep running.
StableView::Instances StableView::track_departures(TimePoint now,
                                                   const std::set<BytesView>& departed,
                                                   bool may_expire) {
    std::map<Bytes, Departure> latest;
    for (const InstanceInfo& each : shown_)
        if (each.healthy && departed.contains(each.member))
            latest.try_emplace(each.member, Departure{now}).first->second.instances.push_back(each);
    departures_.merge(latest);  // an earlier entry stays
    std::erase_if(departures_, [&](const auto& each) {
        return may_expire && now - each.second.at >= leave_time;
    });
    Instances recent;
    for (const auto& [member, departure] : departures_)
        recent.insert(recent.end(), departure.instances.begin(), departure.instances.end());
    return recent;
}

Result<void> StableView::update(TimePoint now, api::ServicesReply all,
                                const api::PeerContact& contact) {
    const PeerSummary peers = summarize_peers(contact.members);
    if (!is_complete_) {
        if (auto result = check_complete(now, all, peers.any_alive); !result)
            return result;
        is_complete_ = true;
    }
    Instances next = with_descriptions(std::move(all.instances));
    const auto listed = std::ssize(next);
    next = guard_.apply_with_failover(now, std::move(next), contact);
    Instances kept(next.begin() + listed, next.end());
    next.erase(next.begin() + listed, next.end());
    restore_instances(std::move(kept), next);
    // Clients use this agent's last answer until it has restarted, so nothing expires then.
    restore_last_instances(track_departures(now, peers.departed, !peers.self_leaves), next);
    shown_ = std::move(next);
    return {};
}

}  // namespace muster::consul
