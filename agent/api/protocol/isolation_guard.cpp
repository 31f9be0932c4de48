#include "agent/api/protocol/isolation_guard.h"

#include <algorithm>
#include <set>
#include <utility>

namespace muster::api {

namespace {

bool is_on_failed_member(const InstanceInfo& instance) {
    return instance.reason == services::reason_name(services::Health::Failed) ||
           instance.reason == services::reason_name(services::Health::HeldOut);
}

}  // namespace

swim::Connectivity connectivity_of(const StatsReply& stats) {
    return swim::parse_connectivity(stat(stats, "probing", "connectivity"))
        .value_or(swim::Connectivity::Connected);
}

void IsolationGuard::assume_healthy(InstanceInfo instance) {
    instance.healthy = true;
    instance.reason.clear();
    Instances& instances = backends_[instance.member];
    instances.push_back(std::move(instance));
}

bool IsolationGuard::needs_contact(const Instances& listed) const {
    std::set<BytesView> present;
    for (const InstanceInfo& instance : listed) {
        if (instance.healthy && instance.suspect)
            return true;
        if (!is_on_failed_member(instance))
            present.insert(instance.member);
    }
    return keep_until_ || std::any_of(backends_.begin(), backends_.end(), [&](const auto& each) {
               return !present.contains(each.first);
           });
}

void IsolationGuard::track_isolation(TimePoint now, const PeerContact& contact) {
    const bool has_peer =
        std::any_of(contact.members.begin(), contact.members.end(), [](const auto& member) {
            return !member.self.value_or(false) && member.shown_status() == "alive";
        });
    if (!has_peer || contact.connectivity == swim::Connectivity::Isolated)
        keep_until_ = never;
    else if (keep_until_ == never)
        keep_until_ = now + return_time;
    else if (keep_until_ && now >= *keep_until_)
        keep_until_.reset();
}

// An agent forgets a member a day after its failure, or when it restarts without its data.
IsolationGuard::Backends IsolationGuard::lost_backends(const Instances& listed,
                                                       const PeerContact& contact) const {
    Backends lost = backends_;
    std::set<BytesView> failed;
    for (const InstanceInfo& instance : listed)
        if (is_on_failed_member(instance))
            failed.insert(instance.member);
        else
            lost.erase(instance.member);
    // A restarted agent lacks a failed member's document, so it may list none of its instances.
    for (const MemberInfo& member : contact.members)
        if (member.status != "failed" && !failed.contains(member.name))
            lost.erase(member.name);
    return lost;
}

IsolationGuard::Backends IsolationGuard::healthy_backends(const Instances& listed) {
    Backends healthy;
    for (const InstanceInfo& instance : listed)
        if (instance.healthy)
            healthy[instance.member].push_back(instance);
    return healthy;
}

IsolationGuard::Instances IsolationGuard::apply(TimePoint now, Instances listed,
                                                const PeerContact& contact) {
    Backends kept;
    if (needs_contact(listed)) {
        track_isolation(now, contact);
        if (keep_until_ || contact.connectivity == swim::Connectivity::Checking)
            kept = lost_backends(listed, contact);
    }
    kept_members_ = kept.size();
    backends_ = healthy_backends(listed);
    for (const auto& [member, instances] : kept)
        listed.insert(listed.end(), instances.begin(), instances.end());
    backends_.merge(kept);
    return listed;
}

IsolationGuard::Instances IsolationGuard::apply_with_failover(TimePoint now, Instances listed,
                                                              const PeerContact& contact) {
    const auto peers = std::count_if(
        contact.members.begin(), contact.members.end(),
        [](const auto& member) { return !member.self.value_or(false) && member.status != "left"; });
    if (peers != 1)
        return apply(now, std::move(listed), contact);
    std::set<Bytes> served;
    for (const InstanceInfo& instance : listed)
        if (instance.healthy)
            served.insert(instance.service);
    const auto count = std::ssize(listed);
    Instances all = apply(now, std::move(listed), contact);
    all.erase(std::remove_if(all.begin() + count, all.end(),
                             [&](const auto& kept) { return served.contains(kept.service); }),
              all.end());
    if (std::ssize(all) == count)
        kept_members_ = 0;
    return all;
}

}  // namespace muster::api
