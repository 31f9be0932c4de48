#include "agent/core/node/snapshot_builder.h"

namespace muster {

SnapshotDelta build_snapshot(const SnapshotSources& node,
                             const std::set<Bytes, std::less<>>& changed, bool full) {
    SnapshotDelta delta;
    delta.full = full;
    Snapshot& saved = delta.state;
    saved.name = node.self.name;
    saved.advertise = node.self.endpoint;
    saved.incarnation = node.self.incarnation;
    saved.left = node.has_left || !node.left_behind.empty();
    saved.clocks = node.cluster.clocks();
    saved.coordinate = node.coordinates.find(node.self.name);
    save_tags(node.metadata.configured_tags(), node.metadata.tags(), saved);
    saved.drained_until = node.metadata.drained_until();
    saved.failures_settled_before = node.missing.settled_before();
    saved.events = node.cluster.saved_events();
    const auto& table = node.cluster.members().table();
    const auto save = [&](const Bytes& name, const cluster::Member& member) {
        saved.members.push_back({name, member.endpoint, member.meta, member.versions, member.status,
                                 member.status_ltime, member.incarnation, member.since});
    };
    if (full) {
        for (const auto& [name, member] : table)
            if (name != node.self.name)
                save(name, member);
        // Failed members stay on the reconnect list after they are reaped from the table.
        node.cluster.reconnect_list().for_each(
            [&](const Bytes& name, const Endpoint& endpoint, TimePoint failed) {
                if (!table.contains(name)) {
                    saved.members.push_back(
                        {name, endpoint, {}, {}, cluster::Status::Failed, 0, 0, failed});
                }
            });
        for (const cluster::SavedMember& member : node.left_behind)
            if (!table.contains(member.name))
                saved.members.push_back(member);
        return delta;
    }
    for (const Bytes& name : changed) {
        if (name == node.self.name)
            continue;
        const auto position = table.find(name);
        if (position != table.end())
            save(name, position->second);
        else if (!node.cluster.reconnect_list().contains(name))
            delta.forgotten.push_back(name);
    }
    return delta;
}

}  // namespace muster
