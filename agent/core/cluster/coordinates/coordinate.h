// A network coordinate is a member's position in a space where distance estimates round-trip time
// (docs/protocol/serf.md section 11; Dabek et al., "Vivaldi", SIGCOMM 2004; Ledlie et al., NSDI
// 2007).
//
// This file defines the value, its encoding in probe acks, and the distance function. The update
// algorithm is in agent/core/cluster/coordinates/vivaldi.h. All units are seconds, except that
// `error` is dimensionless.
#pragma once

#include <array>
#include <optional>

#include "swim/base/bytes.h"
#include "swim/base/time.h"

namespace muster::cluster {

inline constexpr std::size_t coordinate_dimensions = 8;

struct Coordinate {
    std::array<double, coordinate_dimensions> vec{};
    double error = 1.5;     // uncertainty, from 0 to the initial value of 1.5
    double adjustment = 0;  // correction for latency that the space cannot represent
    double height = 1e-5;   // latency of the member's access link

    bool is_valid() const;  // true if all components are finite
    bool operator==(const Coordinate&) const = default;
};

struct NamedCoordinate {
    Bytes name;  // the member's name
    Coordinate coordinate;
};

// Returns the estimated round-trip time, truncated to nanoseconds.
Duration distance(const Coordinate& a, const Coordinate& b);
// Returns the distance in seconds, without the adjustments.
double raw_distance(const Coordinate& a, const Coordinate& b);

using Direction = std::array<double, coordinate_dimensions>;
// Moves `coordinate` away from `other` by `force` seconds. If the two coincide, moves it along
// `random_direction`.
void push(Coordinate& coordinate, double force, const Coordinate& other,
          const Direction& random_direction);

// Appends the payload of a probe ack: a version byte and a msgpack record.
void encode_ack_payload(const Coordinate& coordinate, Bytes& out);
// Decodes the payload of a peer's ack. Returns nullopt if it is malformed, or has a different
// version or number of dimensions.
std::optional<Coordinate> decode_ack_payload(BytesView payload);

}  // namespace muster::cluster
