// Vivaldi updates the local network coordinate from the round-trip times of probes
// (docs/protocol/serf.md section 11.3). Each sample passes through a latency filter, the spring
// model, the adjustment window and gravity.
//
// Pure. Randomness is used only to pick a direction when two coordinates coincide.
#pragma once

#include <array>
#include <cstdint>
#include <map>

#include "agent/core/cluster/coordinates/coordinate.h"
#include "swim/base/random.h"

namespace muster::cluster {

class Vivaldi {
public:
    static constexpr std::size_t filter_size = 3;
    // The latest round-trip times to one peer, oldest first.
    struct Samples {
        std::array<double, filter_size> seconds{};
        std::size_t count = 0;
    };
    struct Peer {
        Coordinate coordinate;  // from the last accepted observation
        Samples samples;
    };
    using Peers = std::map<Bytes, Peer, std::less<>>;

    explicit Vivaldi(Random random, Coordinate start = {}) : random_(random), own_(start) {}

    // Records that a direct probe of `peer`, whose coordinate is `other`, took `round_trip`.
    // Returns false and changes nothing if `other` is invalid or the time is negative or above 10
    // s.
    bool observe(BytesView peer, const Coordinate& other, Duration round_trip);
    // Sets the local coordinate.
    // REQUIRES: start.is_valid()
    void start_at(const Coordinate& start) { own_ = start; }
    // Discards the peer's coordinate and latency samples.
    void forget(BytesView peer);

    const Coordinate& own() const { return own_; }
    const Peers& peers() const { return peers_; }
    // Returns how often the local coordinate became invalid and was reset.
    std::uint64_t resets() const { return resets_; }

private:
    static double filter(Samples& samples, double seconds);
    void spring(const Coordinate& other, double seconds);
    void adjust(const Coordinate& other, double seconds);
    void pull_to_origin();
    Direction random_direction();

    static constexpr std::size_t window_size = 20;

    Random random_;
    Coordinate own_;
    std::array<double, window_size> window_{};
    std::size_t window_at_ = 0;
    Peers peers_;
    std::uint64_t resets_ = 0;
};

}  // namespace muster::cluster
