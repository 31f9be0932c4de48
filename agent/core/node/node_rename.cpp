#include "agent/core/node/node_rename.h"

#include <utility>

namespace muster {

namespace {

// Ping several times, so that one lost packet does not hide a running original.
constexpr unsigned max_rename_pings = 3;

}  // namespace

void NodeRename::start(TimePoint now, Bytes name, const Endpoint& endpoint,
                       std::uint32_t incarnation, swim::Output& wire) {
    name_ = std::move(name);
    endpoint_ = endpoint;
    incarnation_ = incarnation;
    swim_.ping_by_name(now, name_, endpoint_, wire);
}

bool NodeRename::on_ping_result(TimePoint now, const swim::PingResult& ping, Effects& effects) {
    if (name_.empty() || ping.name != name_ || unanswered_ == max_rename_pings)
        return false;
    if (ping.answered) {
        effects.notices.push_back(
            {Notice::Level::Error,
             "this data directory is a copy: its owner " + name_ + " is still running at " +
                 ping.peer.to_string() +
                 ", so no leave is sent for that name (give this agent an empty --data-dir)"});
        effects.is_cloned = true;
        name_.clear();
    } else if (++unanswered_ < max_rename_pings) {
        swim_.ping_by_name(now, name_, endpoint_, effects.wire);
    }
    return true;
}

void NodeRename::maybe_announce_leave(TimePoint now, cluster::Output& cluster_out,
                                      swim::Output& wire) {
    if (name_.empty() || unanswered_ < max_rename_pings || swim_.table().live() <= 1)
        return;
    const Bytes name = std::exchange(name_, {});
    // Another host may have taken the name in the meantime.
    const swim::Member* current_owner = swim_.table().find(name);
    if (current_owner != nullptr && current_owner->is_live() &&
        current_owner->endpoint.plain() != endpoint_.plain()) {
        return;
    }
    cluster_.announce_left(now, name, cluster_out);
    swim_.announce_left(now, name, incarnation_, wire);
}

}  // namespace muster
