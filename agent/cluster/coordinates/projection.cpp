#include "agent/cluster/coordinates/projection.h"

#include <algorithm>
#include <cmath>
#include <numeric>

namespace muster::cluster {

namespace {

using Axis = std::array<double, coordinate_dimensions>;
using Spread = std::array<Axis, coordinate_dimensions>;

double dot(const Axis& a, const Axis& b) {
    return std::inner_product(a.begin(), a.end(), b.begin(), 0.0);
}

bool is_sensible(const Coordinate& coordinate) {
    return std::all_of(coordinate.vec.begin(), coordinate.vec.end(),
                       [](double part) { return std::abs(part) <= farthest; });
}

Axis minus(const Axis& a, const Axis& b) {
    Axis difference{};
    std::transform(a.begin(), a.end(), b.begin(), difference.begin(), std::minus<>());
    return difference;
}

// Returns the dominant eigenvector, or all zeros if there is no variance. Uses power iteration from
// a start vector that is unlikely to be orthogonal to the result. The sign is normalized so that
// the map does not flip between calls.
Axis longest(const Spread& spread) {
    constexpr int steps = 100;
    Axis axis{1, 0.9, 0.81, 0.73, 0.66, 0.59, 0.53, 0.48};
    for (int i = 0; i < steps; ++i) {
        Axis next{};
        for (std::size_t row = 0; row < next.size(); ++row)
            next[row] = dot(spread[row], axis);
        const double length = std::sqrt(dot(next, next));
        if (length <= 0)
            return {};
        for (double& part : next)
            part /= length;
        axis = next;
    }
    const auto leads = std::max_element(
        axis.begin(), axis.end(), [](double a, double b) { return std::abs(a) < std::abs(b); });
    if (*leads < 0)
        std::transform(axis.begin(), axis.end(), axis.begin(), std::negate<>());
    return axis;
}

// Returns `covariance` with the variance along `axis` removed.
Spread without(Spread spread, const Axis& axis) {
    double along = 0;
    for (std::size_t row = 0; row < axis.size(); ++row)
        along += axis[row] * dot(spread[row], axis);
    for (std::size_t row = 0; row < axis.size(); ++row) {
        for (std::size_t column = 0; column < axis.size(); ++column)
            spread[row][column] -= along * axis[row] * axis[column];
    }
    return spread;
}

}  // namespace

std::vector<std::optional<Place>> on_plane(const std::vector<NamedCoordinate>& all) {
    Axis middle{};
    double count = 0;
    for (const auto& [name, coordinate] : all) {
        if (!is_sensible(coordinate))
            continue;
        ++count;
        for (std::size_t i = 0; i < middle.size(); ++i)
            middle[i] += (coordinate.vec[i] - middle[i]) / count;
    }
    Spread spread{};
    for (const auto& [name, coordinate] : all) {
        if (!is_sensible(coordinate))
            continue;
        const Axis from_middle = minus(coordinate.vec, middle);
        for (std::size_t row = 0; row < spread.size(); ++row) {
            for (std::size_t column = 0; column < spread.size(); ++column)
                spread[row][column] += from_middle[row] * from_middle[column];
        }
    }
    const Axis across = longest(spread);
    const Axis down = longest(without(spread, across));
    std::vector<std::optional<Place>> places(all.size());
    for (std::size_t i = 0; i < all.size(); ++i) {
        const Axis from_middle = minus(all[i].coordinate.vec, middle);
        if (is_sensible(all[i].coordinate))
            places[i] = Place{dot(from_middle, across), dot(from_middle, down)};
    }
    return places;
}

}  // namespace muster::cluster
