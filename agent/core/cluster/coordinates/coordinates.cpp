#include "agent/core/cluster/coordinates/coordinates.h"

namespace muster::cluster {

bool Coordinates::observe(BytesView peer, BytesView payload, Duration round_trip) {
    if (payload.empty())
        return true;  // the peer does not send coordinates
    const std::optional<Coordinate> coordinate = decode_ack_payload(payload);
    if (!coordinate)
        return false;
    vivaldi_.observe(peer, *coordinate, round_trip);
    return true;
}

void Coordinates::restore(const Coordinate& own) {
    if (own.is_valid())
        vivaldi_.start_at(own);
}

void Coordinates::forget(BytesView peer) {
    vivaldi_.forget(peer);
}

std::optional<Coordinate> Coordinates::find(BytesView name) const {
    if (name == name_)
        return vivaldi_.own();
    const Vivaldi::Peers& peers = vivaldi_.peers();
    const auto found = peers.find(name);
    return found != peers.end() ? std::optional(found->second.coordinate) : std::nullopt;
}

std::vector<NamedCoordinate> Coordinates::all() const {
    const Vivaldi::Peers& peers = vivaldi_.peers();
    std::vector<NamedCoordinate> known;
    known.reserve(peers.size() + 1);
    const auto ours = peers.lower_bound(name_);
    for (auto each = peers.begin(); each != ours; ++each)
        known.push_back({each->first, each->second.coordinate});
    known.push_back({name_, vivaldi_.own()});
    for (auto each = ours; each != peers.end(); ++each)
        if (each->first != name_)
            known.push_back({each->first, each->second.coordinate});
    return known;
}

}  // namespace muster::cluster
