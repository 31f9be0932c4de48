#include "cli/commands/render/published.h"

#include <utility>

namespace muster::cli {

void Published::update(const api::DataReply& keys) {
    auto before = std::exchange(members_, {});
    for (const api::MemberData& copy : keys.members)
        members_[copy.member] = !copy.stale || !copy.data.empty() ? copy.data : before[copy.member];
}

void Published::add_to(ClusterView& view) const {
    for (const auto& [name, values] : members_)
        if (values && !values->empty())
            view.data[name] = *values;
    for (const api::MemberInfo& member : view.members) {
        const auto found = members_.find(member.name);
        if (found == members_.end() || found->second)
            continue;
        view.lacks_any_data = true;
        if (member.status == api::MemberStatus::Alive)
            view.lacks_data_of = member.name;
    }
}

}  // namespace muster::cli
