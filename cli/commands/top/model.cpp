#include "cli/commands/top/model.h"

#include <algorithm>
#include <utility>

#include "agent/features/services/catalog.h"
#include "agent/features/services/marks.h"

namespace muster::cli {

void RecentChanges::append(history::ChangeRecord change) {
    changes_.push_back(std::move(change));
    if (changes_.size() > max_changes)
        changes_.pop_front();
}

std::map<Bytes, unsigned> RecentChanges::failures(std::int64_t since_ns) const {
    std::map<Bytes, unsigned> counts;
    for (const history::ChangeRecord& change : changes_)
        if (change.event == "member-failed" && change.wall_ns >= since_ns)
            ++counts[change.subject];
    return counts;
}

const history::ChangeRecord* RecentChanges::suspicion(BytesView member) const {
    const auto last = std::ranges::find_last_if(changes_, [&](const history::ChangeRecord& change) {
        return history::is_member_event(change) && change.subject == member;
    });
    return !last.empty() && last.front().event == "member-suspect" ? &last.front() : nullptr;
}

Bytes Model::node() const {
    const auto self = std::ranges::find(members.members, true, &api::MemberInfo::self);
    return self != members.members.end() ? self->name : coordinates.self;
}

std::vector<api::InstanceInfo> Model::instances() const {
    if (services)
        return services->instances;
    using cluster::Status;
    std::deque<Bytes> encoded;  // the hosts refer to these
    std::vector<services::Host> hosts;
    for (const api::MemberInfo& member : members.members) {
        Result<Bytes> tags = cluster::encode_tags(member.tags);
        if (!tags)
            continue;
        services::Host host{.name = member.name,
                            .endpoint = member.endpoint,
                            .tags = encoded.emplace_back(*std::move(tags)),
                            .status = Status::Failed,
                            .held_out = member.held_until_ns.has_value()};
        for (const Status status : {Status::Alive, Status::Leaving, Status::Left})
            if (member.status.text == cluster::to_string(status))
                host.status = status;
        hosts.push_back(host);
    }
    std::vector<api::InstanceInfo> all;
    for (const services::Instance& instance : services::Catalog(hosts).all())
        all.push_back(api::InstanceInfo::of(instance));
    return all;
}

std::map<Bytes, std::vector<Bytes>> Model::failing_instances() const {
    // An instance that was drained on its own is also reported as down. Only its mark differs.
    std::map<BytesView, BytesView> marks;
    for (const api::MemberInfo& member : members.members)
        marks[member.name] = cluster::tag_value(member.tags, cluster::service_counter_tag_name);
    std::map<Bytes, std::vector<Bytes>> failing;
    for (const api::InstanceInfo& instance : instances()) {
        const services::InstanceName name{instance.service, instance.id};
        if (instance.reason == services::Health::Down &&
            !services::has_mark(marks[instance.member], services::Mark::Drained, name)) {
            failing[instance.member].push_back(name.to_string());
        }
    }
    return failing;
}

}  // namespace muster::cli
