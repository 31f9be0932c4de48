#include "agent/cluster/coordinates/coordinates.h"

namespace muster::cluster {

bool Coordinates::observe(BytesView peer, BytesView payload, Duration round_trip) {
    if (payload.empty()) {
        return true;  // the peer does not send coordinates
    }
    const std::optional<Coordinate> coordinate = decode_ack_payload(payload);
    if (!coordinate) {
        return false;
    }
    if (!vivaldi_.observe(peer, *coordinate, round_trip)) {
        return true;
    }
    if (const auto found = peers_.find(peer); found != peers_.end()) {
        found->second = *coordinate;
    } else {
        peers_.emplace(peer, *coordinate);
    }
    return true;
}

void Coordinates::restore(const Coordinate& own) {
    if (own.is_valid()) {
        vivaldi_.start_at(own);
    }
}

void Coordinates::forget(BytesView peer) {
    vivaldi_.forget(peer);
    if (const auto found = peers_.find(peer); found != peers_.end()) {
        peers_.erase(found);
    }
}

std::optional<Coordinate> Coordinates::find(BytesView name) const {
    if (name == name_) {
        return vivaldi_.own();
    }
    const auto found = peers_.find(name);
    return found != peers_.end() ? std::optional(found->second) : std::nullopt;
}

std::vector<NamedCoordinate> Coordinates::all() const {
    std::vector<NamedCoordinate> known;
    known.reserve(peers_.size() + 1);
    const auto ours = peers_.lower_bound(name_);
    for (auto each = peers_.begin(); each != ours; ++each) {
        known.push_back({each->first, each->second});
    }
    known.push_back({name_, vivaldi_.own()});
    for (auto each = ours; each != peers_.end(); ++each) {
        if (each->first != name_) {
            known.push_back({each->first, each->second});
        }
    }
    return known;
}

}  // namespace muster::cluster
