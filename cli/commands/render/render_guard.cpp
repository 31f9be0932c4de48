#include "cli/commands/render/render_guard.h"

#include <algorithm>
#include <utility>

namespace muster::cli {

namespace {

// IsolationGuard judges instances, so each member stands in as one.
IsolationGuard::Instances members_as_instances(const std::vector<api::MemberInfo>& members) {
    IsolationGuard::Instances instances;
    for (const api::MemberInfo& member : members) {
        instances.push_back({.member = member.name,
                             .healthy = member.status == "alive",
                             .reason = member.status,
                             .suspect = member.suspect.value_or(false)});
    }
    return instances;
}

bool has_peer_with_status(const PeerContact& contact, BytesView status) {
    return std::any_of(contact.members.begin(), contact.members.end(), [&](const auto& member) {
        return !member.self.value_or(false) && member.shown_status() == status;
    });
}

bool lacks_healthy_instance(const ClusterView& view, const TemplateUses& uses) {
    return std::any_of(uses.services.begin(), uses.services.end(), [&](const std::string& service) {
        return std::none_of(view.instances.begin(), view.instances.end(), [&](const auto& each) {
            return each.healthy && (service.empty() || each.service == service);
        });
    });
}

}  // namespace

std::vector<api::MemberInfo> RenderGuard::apply(TimePoint now, const PeerContact& contact) {
    if (!connected_at_) {
        connected_at_ = now;
        is_settled_ = false;
    }
    const bool has_live_peer = has_peer_with_status(contact, "alive");
    has_peer_ = has_live_peer || has_peer_with_status(contact, "left");
    const IsolationGuard::Instances listed = members_as_instances(contact.members);
    if (!std::exchange(has_started_, true) && !has_live_peer) {
        for (const api::InstanceInfo& each : listed)
            if (each.reason == "failed")
                isolation_.assume_healthy(each);
    }

    std::map<Bytes, api::MemberInfo> shown;
    for (const api::MemberInfo& member : contact.members)
        shown.emplace(member.name, member);
    const IsolationGuard::Instances judged = isolation_.apply(now, listed, contact);
    keeps_unseen_ = false;
    for (std::size_t kept = listed.size(); kept < judged.size(); ++kept) {
        const auto before = last_alive_.find(judged[kept].member);
        if (before == last_alive_.end())
            keeps_unseen_ = true;
        else if (!before->second.self.value_or(false) || shown.contains(before->first))
            shown[before->first] = before->second;  // but not the agent's own former name
    }

    last_alive_.clear();
    std::vector<api::MemberInfo> members;
    for (auto& [name, member] : shown) {
        if (member.status == "alive")
            last_alive_.emplace(name, member);
        members.push_back(std::move(member));
    }
    return members;
}

std::string RenderGuard::wait_reason(TimePoint now, const ClusterView& view,
                                     const TemplateUses& uses, Change change) {
    if (view.self.status == "leaving" || view.self.status == "left")
        return "the agent has restarted";
    if (is_settled_)
        return {};
    const bool is_harmless = change == Change::None || change == Change::Creates;
    std::string reason = is_harmless ? "" : unsettled_reason(now, view, uses, change);
    is_settled_ = reason.empty();
    return reason;
}

std::string RenderGuard::unsettled_reason(TimePoint now, const ClusterView& view,
                                          const TemplateUses& uses, Change change) const {
    // An agent without seeds counts as joined before any member has reached it.
    if (keeps_unseen_ || (!has_peer_ && change == Change::Shrinks))
        return "the agent reaches other members (to write it now, run once without --watch)";
    const bool lacks_service = lacks_healthy_instance(view, uses);
    const bool is_settling = now < *connected_at_ + settle_time;
    // One unreachable member must not freeze the file, unless the result would be empty.
    const bool has_peer_data = view.data.size() > view.data.count(view.self.name);
    if (!view.lacks_data_of.empty() && (is_settling || !has_peer_data))
        return "the data of " + view.lacks_data_of + " has arrived";
    if (!view.lacks_instances_of.empty() && (is_settling || lacks_service))
        return "the instances of " + view.lacks_instances_of + " are known";
    if (!is_settling)
        return {};
    if (view.lacks_any_data)
        return "the data of failed members has arrived, for at most 30s";
    if (lacks_service)
        return "each of its services has a healthy instance, for at most 30s";
    return uses.leader && !view.leader ? "a leader is known, for at most 30s" : "";
}

}  // namespace muster::cli
