#include "agent/core/cluster/queries/beacon.h"

#include <algorithm>
#include <utility>

#include "swim/wire/crc32.h"

namespace muster::cluster {

Beacon::Beacon(Bytes name, Duration interval) : name_(std::move(name)), interval_(interval) {}

Duration Beacon::takeover_timeout(Duration interval) const {
    constexpr std::uint32_t steps = 1024;
    return interval * 9 / 4 + interval / 2 / steps * (swim::crc32(name_) % steps);
}

void Beacon::start(TimePoint now) {
    if (interval_ > Duration::zero())
        next_send_ = now + takeover_timeout(interval_);
}

void Beacon::receive(TimePoint now, LamportTime ltime, BytesView source, Duration interval) {
    if (ltime <= newest_)
        return;
    newest_ = ltime;
    interval = std::clamp(interval, min_beacon_interval, max_beacon_interval);
    due_ = now + interval;
    // If two agents are sending, the one with the smaller name continues.
    const bool yields = source != name_ && (!is_sender_ || source < name_);
    if (yields && interval_ > Duration::zero()) {
        is_sender_ = false;
        next_send_ = now + takeover_timeout(std::max(interval, interval_));
    }
}

bool Beacon::tick(TimePoint now) {
    if (now < next_send_)
        return false;
    is_sender_ = true;
    next_send_ = now + interval_;
    return true;
}

}  // namespace muster::cluster
