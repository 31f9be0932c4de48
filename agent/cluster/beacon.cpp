#include "agent/cluster/beacon.h"

#include <algorithm>
#include <utility>

#include "swim/wire/crc32.h"

namespace muster::cluster {

Beacon::Beacon(Bytes name, Duration interval) : name_(std::move(name)), interval_(interval) {}

Duration Beacon::patience(Duration interval) const {
    constexpr std::uint32_t steps = 1024;
    return interval * 9 / 4 + interval / 2 / steps * (swim::crc32(name_) % steps);
}

void Beacon::start(TimePoint now) {
    if (interval_ > Duration::zero()) {
        ours_ = now + patience(interval_);
    }
}

void Beacon::hear(TimePoint now, LamportTime ltime, BytesView source, Duration interval) {
    if (ltime <= newest_) {
        return;
    }
    newest_ = ltime;
    interval = std::clamp(interval, min_beacon_interval, max_beacon_interval);
    due_ = now + interval;
    // If two agents are sending, the one with the smaller name continues.
    const bool gives_way = source != name_ && (!sends_ || source < name_);
    if (gives_way && interval_ > Duration::zero()) {
        sends_ = false;
        ours_ = now + patience(std::max(interval, interval_));
    }
}

bool Beacon::tick(TimePoint now) {
    if (now < ours_) {
        return false;
    }
    sends_ = true;
    ours_ = now + interval_;
    return true;
}

}  // namespace muster::cluster
