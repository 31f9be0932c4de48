#include "agent/core/cluster/user_events/seen_events.h"

#include <algorithm>
#include <string>
#include <utility>

#include "swim/base/hash.h"

namespace muster::cluster {

namespace {

// How many digests are kept in addition to one for each time in the window.
constexpr std::size_t extra_digests = 4096;

}  // namespace

EventDigest digest_of(LamportTime ltime, BytesView name, BytesView payload) {
    Bytes key = std::to_string(name.size()) + ":";
    key.append(name).append(payload);
    return {ltime, xxh3_64(key)};
}

SeenEvents::SeenEvents(std::size_t window) : window_(window), capacity_(window + extra_digests) {}

bool SeenEvents::add(const EventDigest& event) {
    const bool is_new = events_.insert(event).second;
    if (events_.size() > capacity_) {
        raise_floor(after(events_.begin()->ltime));
        events_.erase(events_.begin());
    }
    return is_new;
}

void SeenEvents::add_rejected(const EventDigest& event) {
    if (event.ltime < floor_)
        return;
    const bool counted_as_unused = event.ltime < horizon_ && !has_event_at(event.ltime);
    if (add(event) && !counted_as_unused && started_)
        ++missed_;
}

void SeenEvents::advance(LamportTime clock) {
    if (clock <= window_ || clock - window_ <= horizon_)
        return;
    const LamportTime end = clock - window_;
    std::uint64_t unused = end - horizon_;
    for (auto event = events_.lower_bound({horizon_, 0});
         event != events_.end() && event->ltime < end;
         event = events_.lower_bound({event->ltime + 1, 0})) {
        --unused;
    }
    horizon_ = end;
    if (started_)
        missed_ += unused;
}

void SeenEvents::start(LamportTime ltime) {
    if (!std::exchange(started_, true)) {
        horizon_ = std::max(horizon_, ltime);
        // A peer's buffer can still contain older events, which predate this agent.
        raise_floor(ltime > window_ ? ltime - window_ : 0);
    }
}

void SeenEvents::skip_to(LamportTime ltime) {
    started_ = true;
    missed_ = 0;
    raise_floor(ltime);
}

std::uint64_t SeenEvents::take_missed() {
    return std::exchange(missed_, 0);
}

SavedEvents SeenEvents::save(LamportTime clock) const {
    SavedEvents saved;
    saved.clock = clock;
    saved.oldest = std::max(floor_, clock > window_ ? clock - window_ : 0);
    saved.counted = started_ ? horizon_ : 0;
    saved.missed = missed_;
    saved.digests.assign(events_.lower_bound({saved.oldest, 0}), events_.end());
    return saved;
}

void SeenEvents::restore(const SavedEvents& saved, LamportTime delivered) {
    raise_floor(saved.oldest);
    started_ = saved.counted != 0;
    horizon_ = std::max(horizon_, saved.counted);
    missed_ = saved.missed;
    for (const EventDigest& event : saved.digests)
        if (event.ltime <= delivered)
            add(event);
}

bool SeenEvents::has_event_at(LamportTime ltime) const {
    const auto event = events_.lower_bound({ltime, 0});
    return event != events_.end() && event->ltime == ltime;
}

void SeenEvents::raise_floor(LamportTime ltime) {
    floor_ = std::max(floor_, ltime);
    horizon_ = std::max(horizon_, floor_);
}

}  // namespace muster::cluster
