#include "agent/core/cluster/coordinates/coordinate.h"

#include <algorithm>
#include <cmath>

#include "agent/core/cluster/wire/records.h"

namespace muster::cluster {

namespace {

constexpr double min_height = 1e-5;
constexpr double zero_threshold = 1e-6;
constexpr char payload_version = 1;

double norm(const Direction& vec) {
    double sum = 0;
    for (const double component : vec)
        sum += component * component;
    return std::sqrt(sum);
}

Direction difference(const Direction& a, const Direction& b) {
    Direction result{};
    for (std::size_t i = 0; i < result.size(); ++i)
        result[i] = a[i] - b[i];
    return result;
}

Direction scaled(const Direction& vec, double factor) {
    Direction result{};
    std::ranges::transform(vec, result.begin(),
                           [&](double component) { return component * factor; });
    return result;
}

// Normalizes `direction`. Returns the first axis if its length is almost zero.
Direction unit(const Direction& direction) {
    const double length = norm(direction);
    if (length > zero_threshold)
        return scaled(direction, 1 / length);
    Direction axis{};
    axis[0] = 1;
    return axis;
}

// A coordinate as it is sent. A missing number is zero.
struct CoordinateBody {
    std::optional<Direction> vec;
    double error = 0;
    double adjustment = 0;
    double height = 0;
};

struct AsDirection : swim::AsList<coordinate_dimensions> {
    static bool read(swim::MsgpackReader& in, Direction& vec, swim::FieldError& error) {
        std::size_t dimensions = 0;
        if (!in.read_array(dimensions) || dimensions != vec.size()) {
            error.reason = "wrong number of dimensions";
            return false;
        }
        return std::ranges::all_of(vec, [&](double& v) { return in.read_double(v); });
    }
};

constexpr Field<CoordinateBody> coordinate_fields[] = {
    field<&CoordinateBody::adjustment>("Adjustment"),
    field<&CoordinateBody::error>("Error"),
    field<&CoordinateBody::height>("Height"),
    field<&CoordinateBody::vec>("Vec", swim::AsOptional<AsDirection>{}),
};

}  // namespace

bool Coordinate::is_valid() const {
    return std::ranges::all_of(vec, [](double v) { return std::isfinite(v); }) &&
           std::isfinite(error) && std::isfinite(adjustment) && std::isfinite(height);
}

double raw_distance(const Coordinate& a, const Coordinate& b) {
    return norm(difference(a.vec, b.vec)) + a.height + b.height;
}

Duration distance(const Coordinate& a, const Coordinate& b) {
    const double raw = raw_distance(a, b);
    const double adjusted = raw + a.adjustment + b.adjustment;
    return Duration(static_cast<Duration::rep>((adjusted > 0 ? adjusted : raw) * 1e9));
}

void push(Coordinate& coordinate, double force, const Coordinate& other,
          const Direction& random_direction) {
    const Direction apart = difference(coordinate.vec, other.vec);
    const double length = norm(apart);
    const bool together = length <= zero_threshold;
    const Direction away = together ? unit(random_direction) : scaled(apart, 1 / length);
    for (std::size_t i = 0; i < away.size(); ++i)
        coordinate.vec[i] += away[i] * force;
    if (!together) {
        coordinate.height = std::max(
            min_height, (coordinate.height + other.height) * force / length + coordinate.height);
    }
}

void encode_ack_payload(const Coordinate& coordinate, Bytes& out) {
    encode_typed<coordinate_fields>(
        payload_version,
        {coordinate.vec, coordinate.error, coordinate.adjustment, coordinate.height}, out);
}

std::optional<Coordinate> decode_ack_payload(BytesView payload) {
    if (payload.empty() || payload[0] != payload_version)
        return std::nullopt;
    const auto body = decode_record<coordinate_fields>("coordinate", payload.substr(1));
    if (!body || !body->vec)
        return std::nullopt;
    return Coordinate{*body->vec, body->error, body->adjustment, body->height};
}

}  // namespace muster::cluster
