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

std::optional<std::uint64_t> count_acked_probes(const StatsReply& stats) {
    const auto count = [&](const char* key) {
        return stat_number(stats, "probing", key).value_or(0);
    };
    if (count("probes") == 0)
        return std::nullopt;
    return count("probes_direct") + count("probes_relayed") + count("probes_tcp");
}

void IsolationGuard::assume_healthy(InstanceInfo instance) {
    instance.healthy = true;
    instance.reason.clear();
    Backend& backend = backends_[instance.member];
    backend.instances.push_back(std::move(instance));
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
    if (std::exchange(acks_, contact.acked_probes) != contact.acked_probes || !acks_)
        acks_changed_at_ = now;
    const bool has_peer =
        std::any_of(contact.members.begin(), contact.members.end(), [](const auto& member) {
            return !member.self.value_or(false) && member.shown_status() == "alive";
        });
    if (!has_peer || now - acks_changed_at_ >= silence_time)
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

IsolationGuard::Backends IsolationGuard::healthy_backends(const Instances& listed) const {
    Backends healthy;
    for (const InstanceInfo& instance : listed) {
        if (!instance.healthy)
            continue;
        Backend& backend = healthy[instance.member];
        backend.instances.push_back(instance);
        if (!instance.suspect)
            continue;
        const auto before = backends_.find(instance.member);
        const bool was_suspect = before != backends_.end() && before->second.acks_at_suspicion;
        backend.acks_at_suspicion = was_suspect ? before->second.acks_at_suspicion : acks_;
    }
    return healthy;
}

IsolationGuard::Instances IsolationGuard::apply(TimePoint now, Instances listed,
                                                const PeerContact& contact) {
    Backends kept;
    if (needs_contact(listed)) {
        track_isolation(now, contact);
        kept = lost_backends(listed, contact);
    }
    // A failure without a suspicion is another member's verdict, so it also shows contact.
    std::erase_if(kept, [this](const auto& each) {
        return !keep_until_ && (!acks_ || each.second.acks_at_suspicion != acks_);
    });
    kept_members_ = kept.size();
    backends_ = healthy_backends(listed);
    for (const auto& [member, backend] : kept)
        listed.insert(listed.end(), backend.instances.begin(), backend.instances.end());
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
