#include "cli/commands/render/render_guard.h"

#include <algorithm>

namespace muster::cli {

namespace {

bool lacks_healthy_instance(const ClusterView& view, const TemplateUses& uses) {
    return std::ranges::any_of(uses.services, [&](const std::string& service) {
        return std::ranges::none_of(view.instances, [&](const auto& each) {
            return each.healthy && (service.empty() || each.service == service);
        });
    });
}

}  // namespace

void RenderGuard::note_members(TimePoint now, const std::vector<api::MemberInfo>& members) {
    if (!connected_at_) {
        connected_at_ = now;
        is_settled_ = false;
    }
    has_peer_ = std::ranges::any_of(members, [](const auto& member) {
        return !member.self.value_or(false) && (member.status == api::MemberStatus::Alive ||
                                                member.status == api::MemberStatus::Left);
    });
}

std::string RenderGuard::wait_reason(TimePoint now, const ClusterView& view,
                                     const TemplateUses& uses, Change change) {
    if (view.self.status == api::MemberStatus::Leaving ||
        view.self.status == api::MemberStatus::Left) {
        return "the agent has restarted";
    }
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
    if (!has_peer_ && change == Change::Shrinks)
        return "the agent reaches other members (to write it now, run once without --watch)";
    const bool lacks_service = lacks_healthy_instance(view, uses);
    const bool is_settling = now < *connected_at_ + settle_time;
    // One unreachable member must not freeze the file, unless the result would be empty.
    const bool has_peer_data = view.data.size() > view.data.count(view.self.name);
    if (!view.lacks_data_of.empty() && (is_settling || !has_peer_data))
        return "the data of " + view.lacks_data_of + " has arrived";
    if (!view.lacks_instances_of.empty() && (is_settling || lacks_service || view.is_loading))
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
