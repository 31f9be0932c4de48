#include "agent/core/cluster/coordinates/projection.h"

#include <algorithm>
#include <cmath>
#include <numeric>

namespace muster::cluster {

namespace {

using Axis = std::array<double, coordinate_dimensions>;
using Covariance = std::array<Axis, coordinate_dimensions>;

double dot(const Axis& a, const Axis& b) {
    return std::inner_product(a.begin(), a.end(), b.begin(), 0.0);
}

bool is_plausible(const Coordinate& coordinate) {
    return std::ranges::all_of(coordinate.vec,
                               [](double part) { return std::abs(part) <= max_coordinate; });
}

Axis minus(const Axis& a, const Axis& b) {
    Axis difference{};
    std::ranges::transform(a, b, difference.begin(), std::minus<>());
    return difference;
}

// Returns the dominant eigenvector, or all zeros if there is no variance. Uses power iteration from
// a start vector that is unlikely to be orthogonal to the result. The sign is normalized so that
// the map does not flip between calls.
Axis principal_axis(const Covariance& covariance) {
    constexpr int steps = 100;
    Axis axis{1, 0.9, 0.81, 0.73, 0.66, 0.59, 0.53, 0.48};
    for (int i = 0; i < steps; ++i) {
        Axis next{};
        for (std::size_t row = 0; row < next.size(); ++row)
            next[row] = dot(covariance[row], axis);
        const double length = std::sqrt(dot(next, next));
        if (length <= 0)
            return {};
        for (double& part : next)
            part /= length;
        axis = next;
    }
    const auto largest = std::ranges::max_element(
        axis, [](double a, double b) { return std::abs(a) < std::abs(b); });
    if (*largest < 0)
        std::ranges::transform(axis, axis.begin(), std::negate<>());
    return axis;
}

// Returns `covariance` with the variance along `axis` removed.
Covariance deflate(Covariance covariance, const Axis& axis) {
    double along = 0;
    for (std::size_t row = 0; row < axis.size(); ++row)
        along += axis[row] * dot(covariance[row], axis);
    for (std::size_t row = 0; row < axis.size(); ++row)
        for (std::size_t column = 0; column < axis.size(); ++column)
            covariance[row][column] -= along * axis[row] * axis[column];
    return covariance;
}

}  // namespace

std::vector<std::optional<PlanePoint>> project_to_plane(const std::vector<NamedCoordinate>& all) {
    Axis centroid{};
    double count = 0;
    for (const auto& [name, coordinate] : all) {
        if (!is_plausible(coordinate))
            continue;
        ++count;
        for (std::size_t i = 0; i < centroid.size(); ++i)
            centroid[i] += (coordinate.vec[i] - centroid[i]) / count;
    }
    Covariance covariance{};
    for (const auto& [name, coordinate] : all) {
        if (!is_plausible(coordinate))
            continue;
        const Axis centered = minus(coordinate.vec, centroid);
        for (std::size_t row = 0; row < covariance.size(); ++row)
            for (std::size_t column = 0; column < covariance.size(); ++column)
                covariance[row][column] += centered[row] * centered[column];
    }
    const Axis across = principal_axis(covariance);
    const Axis down = principal_axis(deflate(covariance, across));
    std::vector<std::optional<PlanePoint>> points(all.size());
    for (std::size_t i = 0; i < all.size(); ++i) {
        const Axis centered = minus(all[i].coordinate.vec, centroid);
        if (is_plausible(all[i].coordinate))
            points[i] = PlanePoint{dot(centered, across), dot(centered, down)};
    }
    return points;
}

}  // namespace muster::cluster
