#include "agent/core/cluster/coordinates/projection.h"

#include <catch2/catch.hpp>
#include <cmath>
#include <limits>

using namespace muster;
using namespace muster::cluster;

namespace {

NamedCoordinate at(const char* name, std::array<double, coordinate_dimensions> vec) {
    Coordinate coordinate;
    coordinate.vec = vec;
    return {name, coordinate};
}

double apart(const std::optional<PlanePoint>& a, const std::optional<PlanePoint>& b) {
    REQUIRE(a);
    REQUIRE(b);
    return std::hypot(a->x - b->x, a->y - b->y);
}

}  // namespace

TEST_CASE("project_to_plane: preserves the distances between coplanar members") {
    // A square of 10 ms, tilted, in three of the dimensions; its sides are equal.
    const double half = 0.005;
    const double part = half * std::sqrt(0.5);
    const std::vector<NamedCoordinate> square{
        at("a", {half, part, part}), at("b", {half, -part, -part}), at("c", {-half, -part, -part}),
        at("d", {-half, part, part})};
    const auto places = project_to_plane(square);
    CHECK(apart(places[0], places[1]) == Approx(0.01));
    CHECK(apart(places[1], places[2]) == Approx(0.01));
    CHECK(apart(places[0], places[2]) == Approx(0.01 * std::sqrt(2.0)));
}

TEST_CASE("project_to_plane: centres the points and puts the widest spread on the x axis") {
    const auto places = project_to_plane({at("a", {0, 0, 0.03}), at("b", {0, 0, -0.03}),
                                          at("c", {0.01, 0, 0}), at("d", {-0.01, 0, 0})});
    CHECK(places[0]->x == Approx(0.03));
    CHECK(places[0]->y == Approx(0).margin(1e-9));
    CHECK(places[1]->x == Approx(-0.03));
    CHECK(std::abs(places[2]->y) == Approx(0.01));
}

TEST_CASE("project_to_plane: handles no members, one member and coincident members") {
    CHECK(project_to_plane({}).empty());
    CHECK(project_to_plane({at("a", {1, 2, 3})})[0]->x == Approx(0).margin(1e-9));
    const auto places = project_to_plane({at("a", {}), at("b", {})});
    CHECK(apart(places[0], places[1]) == 0);
}

TEST_CASE("project_to_plane: omits an invalid coordinate without moving the others") {
    const std::vector<NamedCoordinate> sound{at("a", {0.01}), at("b", {-0.01})};
    const auto before = project_to_plane(sound);
    for (const double nonsense : {1e300, -11.0, std::numeric_limits<double>::infinity(),
                                  std::numeric_limits<double>::quiet_NaN()}) {
        std::vector<NamedCoordinate> all = sound;
        all.push_back(at("c", {0, nonsense}));
        const auto places = project_to_plane(all);
        CHECK_FALSE(places[2]);
        CHECK(places[0]->x == before[0]->x);
        CHECK(places[1]->y == before[1]->y);
    }
}
