#include "agent/core/node/remote_members.h"

#include "agent/core/cluster/wire/messages.h"
#include "swim/output.h"

namespace muster {

RemoteMembers::RemoteMembers(const swim::PushPullMessage& message, BytesView self)
    : is_join(message.join) {
    for (const swim::NodeState& node : message.nodes) {
        if (node.state == static_cast<std::int64_t>(swim::State::Alive) ||
            node.state == static_cast<std::int64_t>(swim::State::Suspect)) {
            live.emplace(node.name,
                         Endpoint::from_bytes(node.ip, node.port).value_or(Endpoint()).plain());
        } else {
            gone.emplace(node.name);
        }
    }
    // SWIM forgets a member within seconds, whereas the cluster layer lists it for a day.
    swim::Scratch scratch;
    if (const auto state = cluster::decode_push_pull(message.user_state, scratch)) {
        for (const cluster::PushPull::StatusTime& member : state->status_ltimes)
            if (!live.contains(member.name))
                gone.emplace(member.name);
    }
    lists_self = lists(self);
    gone.erase(Bytes(self));
    if (const auto own = live.extract(Bytes(self)))
        own_address = own.mapped();
}

}  // namespace muster
