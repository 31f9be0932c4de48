// Coordinates on a plane, as a map shows them: the two directions in which members are spread most,
// of the eight that there are. Pure.
#pragma once

#include <optional>
#include <vector>

#include "agent/cluster/coordinates/coordinate.h"

namespace muster::cluster {

// In seconds, as coordinates are; the members' middle is at 0, 0.
struct Place {
    double x = 0;
    double y = 0;
};

// Farther than that from the origin nobody is: memberlist drops round trips of more than 10 s.
inline constexpr double farthest = 10;

// The place of each. None: its coordinate is nonsense, and moves nobody else's place.
std::vector<std::optional<Place>> on_plane(const std::vector<NamedCoordinate>& all);

}  // namespace muster::cluster
