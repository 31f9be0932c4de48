#include "agent/features/services/driver/service_directory.h"

#include <algorithm>
#include <utility>

#include "agent/core/node/join_coordinator.h"

namespace muster {

using services::Published;

void ServiceDirectory::poll(TimePoint now, const std::vector<Bytes>& touched, Effects& effects) {
    for (const MemberEvent& event : effects.events)
        if (event.kind == MemberEvent::Kind::Update && has_section(event.name))
            remember_instances(event);
    for (const Bytes& member : touched)
        update(member);
    for (const data::Change& change : effects.data_changes)
        update(change.member);

    if (loading_until_ == never && joins_.serves_view())
        loading_until_ = now + loading_time;
    if (!is_loading_ || now < loading_until_)
        return;
    is_loading_ = false;
    // Wake the clients that wait for the end of the period.
    if (std::ranges::any_of(members_,
                            [](const auto& each) { return !each.second->section.body(); })) {
        cluster_.raise_index();
    }
}

TimePoint ServiceDirectory::next_deadline() const {
    return is_loading_ && !members_.empty() ? loading_until_ : never;
}

std::shared_ptr<const Published> ServiceDirectory::find(BytesView member) const {
    const auto found = members_.find(member);
    return found != members_.end() ? found->second : nullptr;
}

// The update may announce a new section. If all descriptions were known before it, they stay so.
void ServiceDirectory::remember_instances(const MemberEvent& update) {
    const std::shared_ptr<const Published> known = find(update.name);
    const data::Tag before =
        data::find_tag_in_meta(update.name, update.tags_before).value_or(data::Tag());
    if (known ? !known->is_current : before.services != 0)
        return;
    const auto next = std::make_shared<Published>(known ? *known : Published());
    for (cluster::ServiceTag& tag : cluster::service_tags(cluster::decode_tags(update.tags_before)))
        next->bare.push_back(std::move(tag.name));
    members_[update.name] = next;
}

bool ServiceDirectory::has_section(BytesView member) const {
    const data::Document* document = documents_.find(member);
    return document != nullptr && document->services.state != data::State::None;
}

void ServiceDirectory::update(const Bytes& member) {
    if (!has_section(member)) {
        members_.erase(member);
        return;
    }
    std::shared_ptr<const Published>& known = members_[member];
    const data::Document& document = *documents_.find(member);
    known = std::make_shared<const Published>(known ? known->updated(document)
                                                    : Published().updated(document));
}

services::Host host_of(const MemberView& view) {
    return {view.name,       view.endpoint, view.tags,
            view.status,     view.suspect,  view.held_until.has_value(),
            view.published,  view.gone_at,  view.self,
            view.is_shut_out};
}

std::vector<services::Host> hosts_of(const Node& node) {
    std::vector<MemberView> views;
    node.members(views);
    std::vector<services::Host> all(views.size());
    std::ranges::transform(views, all.begin(), host_of);
    return all;
}

services::MembershipState membership_state(const Node& node) {
    return {.index = node.index(),
            .connectivity = node.connectivity(),
            .settled_before = node.failures_settled_before(),
            .has_joined = node.serves_view(),
            .is_loading = node.feature<ServiceDirectory>().is_loading(),
            .unconfirmed = node.unconfirmed_members()};
}

}  // namespace muster
