// Coordinates stores the local network coordinate, which follows the round-trip times of probes,
// and the coordinates that probed members returned (docs/protocol/serf.md section 11.1).
//
// A member's coordinate is kept until the member is erased. The update algorithm is in
// agent/core/cluster/coordinates/vivaldi.h. Pure. Does not allocate in steady state.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "agent/core/cluster/coordinates/coordinate.h"
#include "agent/core/cluster/coordinates/vivaldi.h"
#include "swim/base/bytes.h"
#include "swim/base/random.h"
#include "swim/base/time.h"

namespace muster::cluster {

class Coordinates {
public:
    Coordinates(Bytes name, Random random) : name_(std::move(name)), vivaldi_(random) {}

    // Appends the local coordinate as the payload of a probe ack.
    void append_payload(Bytes& out) const { encode_ack_payload(vivaldi_.own(), out); }
    // Records that a direct probe of `peer` took `round_trip` and that its ack carried `payload`.
    // Unusable samples are ignored. Returns false only if the payload is non-empty and malformed.
    bool observe(BytesView peer, BytesView payload, Duration round_trip);
    // Restores the local coordinate from the previous run. Ignores an invalid coordinate.
    void restore(const Coordinate& own);
    // Discards the data of an erased member.
    void forget(BytesView peer);

    // Returns the coordinate of a peer or of the local node, or nullopt if the peer has not
    // returned one yet.
    std::optional<Coordinate> find(BytesView name) const;
    // Returns all coordinates, including the local one, sorted by name.
    std::vector<NamedCoordinate> all() const;
    std::uint64_t resets() const { return vivaldi_.resets(); }
    std::size_t size() const { return vivaldi_.peers().size(); }

private:
    Bytes name_;
    Vivaldi vivaldi_;
};

}  // namespace muster::cluster
