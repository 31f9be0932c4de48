#include "agent/core/cluster/coordinates/vivaldi.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <numeric>

namespace muster::cluster {

namespace {

constexpr double max_error = 1.5;
constexpr double c_error = 0.25;
constexpr double c_force = 0.25;
constexpr double gravity_rho = 150;
constexpr double tiny = 1e-6;
constexpr Duration max_round_trip = std::chrono::seconds(10);

double seconds_of(Duration duration) {
    return static_cast<double>(duration.count()) / 1e9;
}

}  // namespace

bool Vivaldi::observe(BytesView peer, const Coordinate& other, Duration round_trip) {
    if (!other.is_valid() || round_trip < Duration::zero() || round_trip > max_round_trip)
        return false;
    auto found = peers_.find(peer);
    if (found == peers_.end())
        found = peers_.emplace(peer, Peer{}).first;
    found->second.coordinate = other;
    const double seconds = filter(found->second.samples, seconds_of(round_trip));
    spring(other, seconds);
    adjust(other, seconds);
    pull_to_origin();
    if (!own_.is_valid()) {
        own_ = {};
        ++resets_;
    }
    return true;
}

// Adds a sample and returns the median of the peer's last three, or the larger if there are two.
double Vivaldi::filter(Samples& samples, double seconds) {
    if (samples.count == filter_size) {
        std::ranges::rotate(samples.seconds, samples.seconds.begin() + 1);
        --samples.count;
    }
    samples.seconds[samples.count++] = seconds;
    auto sorted = samples.seconds;
    // Pad with infinity and sort the whole array, so that g++ knows the size of the sorted range.
    std::fill(sorted.begin() + static_cast<std::ptrdiff_t>(samples.count), sorted.end(),
              std::numeric_limits<double>::infinity());
    std::ranges::sort(sorted);
    return sorted[samples.count / 2];
}

void Vivaldi::spring(const Coordinate& other, double seconds) {
    const double estimated = seconds_of(distance(own_, other));
    const double measured = std::max(seconds, tiny);
    const double relative_error = std::fabs(estimated - measured) / measured;
    const double total = std::max(own_.error + other.error, tiny);
    const double weight = own_.error / total;
    own_.error = std::min(max_error,
                          c_error * weight * relative_error + own_.error * (1 - c_error * weight));
    push(own_, c_force * weight * (measured - estimated), other, random_direction());
}

void Vivaldi::adjust(const Coordinate& other, double seconds) {
    window_[window_at_] = seconds - raw_distance(own_, other);
    window_at_ = (window_at_ + 1) % window_.size();
    own_.adjustment = std::accumulate(window_.begin(), window_.end(), 0.0) / (2.0 * window_size);
}

// Applies gravity, which keeps the coordinates from drifting away from the origin.
void Vivaldi::pull_to_origin() {
    const Coordinate origin;
    const double ratio = seconds_of(distance(origin, own_)) / gravity_rho;
    push(own_, -(ratio * ratio), origin, random_direction());
}

Direction Vivaldi::random_direction() {
    Direction direction{};
    for (double& component : direction)
        component = static_cast<double>(random_.next() >> 11U) * 0x1p-53 - 0.5;
    return direction;
}

void Vivaldi::forget(BytesView peer) {
    if (const auto found = peers_.find(peer); found != peers_.end())
        peers_.erase(found);
}

}  // namespace muster::cluster
