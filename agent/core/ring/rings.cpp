#include "agent/core/ring/rings.h"

#include <algorithm>
#include <utility>

namespace muster::ring {

namespace {

std::vector<RingConfig> with_default_ring(std::vector<RingConfig> configs) {
    if (!std::ranges::contains(configs, default_ring, &RingConfig::name))
        configs.emplace_back();
    return configs;
}

}  // namespace

Rings::Rings(std::vector<RingConfig> configs, TimePoint start_time) {
    for (RingConfig& each : with_default_ring(std::move(configs)))
        trackers_.emplace_back(std::move(each), start_time);
}

void Rings::configure(const std::vector<RingConfig>& configs, TimePoint now) {
    std::vector<Tracker> next;
    for (const RingConfig& each : with_default_ring(configs))
        if (const Tracker* known = find(each.name); known != nullptr && known->config() == each)
            next.push_back(*known);
        else
            next.emplace_back(each, now).on_join_finished();
    trackers_ = std::move(next);
}

void Rings::update_member(TimePoint now, BytesView name, Eligibility eligibility,
                          const cluster::Tags& tags, bool drained) {
    for (Tracker& tracker : trackers_)
        tracker.update_member(now, name, eligibility, tags, drained);
}

void Rings::update_address(BytesView name, const Endpoint* member, const cluster::Tags& tags) {
    for (Tracker& tracker : trackers_)
        if (member != nullptr)
            tracker.note_instance(name, *member, tags);
        else
            tracker.forget_instance(name);
}

void Rings::on_join_finished() {
    waiting_for_join_ = false;
    for (Tracker& tracker : trackers_)
        tracker.on_join_finished();
}

void Rings::tick(TimePoint now, std::vector<Change>& ring_changes) {
    if (waiting_for_join_)
        return;
    for (Tracker& tracker : trackers_)
        tracker.tick(now, ring_changes);
}

TimePoint Rings::next_deadline() const {
    if (waiting_for_join_)
        return never;
    TimePoint next = never;
    for (const Tracker& tracker : trackers_)
        next = std::min(next, tracker.next_deadline());
    return next;
}

const Tracker* Rings::find(BytesView name) const {
    const auto found = std::ranges::find_if(
        trackers_, [name](const Tracker& tracker) { return tracker.config().name == name; });
    return found == trackers_.end() ? nullptr : &*found;
}

void Rings::check(TimePoint now) const {
    if (waiting_for_join_)
        return;
    for (const Tracker& tracker : trackers_)
        tracker.check(now);
}

}  // namespace muster::ring
