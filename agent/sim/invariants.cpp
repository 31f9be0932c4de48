#include "agent/sim/invariants.h"

#include <algorithm>

namespace muster::sim {

namespace {

constexpr std::size_t max_invariant_violations = 10;
// Node::check() walks all of the node's state, which is too slow for every step.
constexpr std::uint64_t deep_check_every = 16;
// Up to this cluster size, the full member list is checked after every change. In larger clusters
// only the members named by the events are checked, and the full list periodically.
constexpr std::size_t small_world = 64;

}  // namespace

Invariants::Invariants(World& world) : world_(world) {
    world_.watch([this](HostId host, const Effects& effects) { check(host, effects); });
}

void Invariants::check(HostId host, const Effects& effects) {
    while (observers_.size() <= host)
        observers_.push_back({.run_id = 0, .checker = EventChecker({}), .changes = 0});
    Observer& observer = observers_[host];
    if (observer.run_id != world_.run_id(host))
        reset_checker(host);
    observer.checker.set_name_count(world_.size());
    if (++steps_ % std::max<std::uint64_t>(deep_check_every, world_.size() / 4) == 0) {
        world_.node(host).check();
        observer.checker.check(world_.node(host).stats());
    }
    observer.checker.observe(effects.user_events);
    const std::uint64_t index = world_.node(host).index();
    if (index != observer.checker.index() || !effects.events.empty()) {
        observer.checker.observe(clock(host), effects.events, index);
        check_members(host, observer, effects);
    }
    for (const EventChecker::Violation& violation : observer.checker.take_violations()) {
        if (broken_.size() < max_invariant_violations) {
            const double seconds = std::chrono::duration<double>(world_.elapsed()).count();
            broken_.push_back(std::to_string(seconds) + " s, " + world_.name(host) +
                              (violation.member.empty() ? "" : " about " + violation.member) +
                              ": " + violation.message);
        }
    }
}

void Invariants::reset_checker(HostId host) {
    const NodeConfig& config = world_.config(host);
    observers_[host] = {
        .run_id = world_.run_id(host),
        .checker = EventChecker({.reaped_after = config.swim.gossip_to_the_dead_time,
                                 .queue_max = config.cluster.queue_max}),
        .changes = 0};
    members_.clear();
    world_.node(host).members(members_);
    observers_[host].checker.restore(members_);
}

// Returns the host's local time, because the node reaps members by its own clock.
TimePoint Invariants::clock(HostId host) const {
    return world_.host(host).clock.local(world_.now());
}

void Invariants::check_members(HostId host, Observer& observer, const Effects& effects) {
    const Node& node = world_.node(host);
    const bool self_active = world_.running(host) && !node.leaving();
    const bool check_all = world_.size() <= small_world ||
                           ++observer.changes % std::max<std::size_t>(1, world_.size() / 4) == 0;
    if (check_all) {
        members_.clear();
        node.members(members_);
        observer.checker.check(clock(host), members_, node.stats(), self_active);
        return;
    }
    for (const MemberEvent& event : effects.events)
        if (const auto member = node.member(event.name))
            observer.checker.check(clock(host), *member, self_active);
}

}  // namespace muster::sim
