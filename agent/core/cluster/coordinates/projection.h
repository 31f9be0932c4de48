// Projects network coordinates onto a plane for display as a map. The axes are the first two
// principal components, that is, the directions in which the members are spread most. Pure.
#pragma once

#include <optional>
#include <vector>

#include "agent/core/cluster/coordinates/coordinate.h"

namespace muster::cluster {

// A point on the plane, in seconds. The members' centroid is at (0, 0).
struct PlanePoint {
    double x = 0;
    double y = 0;
};

// The largest plausible component of a coordinate, in seconds. Vivaldi ignores round trips longer
// than 10 s.
inline constexpr double max_coordinate = 10;

// Returns the position of each coordinate. An implausible coordinate yields nullopt and does not
// affect the other positions.
std::vector<std::optional<PlanePoint>> project_to_plane(const std::vector<NamedCoordinate>& all);

}  // namespace muster::cluster
