#include "agent/core/cluster/queries/query_relays.h"

namespace muster::cluster {

namespace {

// The largest UDP datagram, minus room for headers.
constexpr std::size_t max_relayed_size = 65000;

}  // namespace

// Uses reservoir sampling, so every eligible member is equally likely to be chosen (Vitter 1985,
// "Random sampling with a reservoir", algorithm R).
std::vector<Endpoint> choose_relays(const Members& members, BytesView self, std::size_t count,
                                    Random& random) {
    std::vector<Endpoint> chosen;
    if (count == 0 || members.table().size() < count + 1)
        return chosen;
    std::size_t eligible = 0;
    for (const auto& [name, member] : members.table()) {
        if (member.status != Status::Alive || name == self ||
            member.versions.protocol_max < version_with_relay) {
            continue;
        }
        ++eligible;
        if (chosen.size() < count)
            chosen.push_back(member.endpoint);
        else if (const auto slot = static_cast<std::size_t>(random.below(eligible)); slot < count)
            chosen[slot] = member.endpoint;
    }
    return chosen;
}

std::optional<Direct> unwrap_relay(const Relay& relay) {
    const auto endpoint = Endpoint::from_bytes(relay.ip, relay.port);
    if (!endpoint || endpoint->port() == 0 || relay.inner.empty() ||
        relay.inner.size() > max_relayed_size) {
        return std::nullopt;
    }
    return Direct{*endpoint, Bytes(relay.inner)};
}

}  // namespace muster::cluster
