#include "tests/sim/availability/checker.h"

#include <algorithm>

#include "agent/core/ring/rings.h"
#include "agent/features/services/announcer.h"
#include "agent/features/services/driver/publication.h"
#include "agent/sim/bounds.h"

namespace muster::sim {

using namespace std::chrono_literals;

AvailabilityChecker::AvailabilityChecker(World& world) : world_(world) {
    world_.watch([this](HostId observer, const Effects& effects) {
        for (const MemberEvent& event : effects.events)
            if (event.kind == MemberEvent::Kind::Failed)
                check_failure(observer, event);
    });
    poll();
}

void AvailabilityChecker::poll() {
    for (HostId observer = 0; observer < world_.size(); ++observer)
        for (HostId subject = 0; subject < world_.size(); ++subject)
            check_path(observer, subject);
    world_.after(250ms, [this] { poll(); });
}

void AvailabilityChecker::check_path(HostId observer, HostId subject) {
    check_staleness(observer, subject);
    if (!is_reachable(observer, subject)) {
        paths_.erase({observer, subject});
        return;
    }
    const TimePoint now = world_.now();
    Path& path = paths_.try_emplace({observer, subject}, Path{now, now}).first->second;
    const char* problem = exclusion(observer, subject);
    if (problem == nullptr) {
        path.last_included = now;
        return;
    }
    longest_exclusion_ = std::max(longest_exclusion_, now - path.last_included);
    if (now - path.last_included >= max_exclusion)
        report(observer, subject, std::string("is healthy, but ") + problem);
}

void AvailabilityChecker::check_staleness(HostId observer, HostId subject) {
    if (!is_reachable(observer, observer) || is_reachable(observer, subject) ||
        !world_.sees(observer, subject, cluster::Status::Alive)) {
        stale_since_.erase({observer, subject});
        return;
    }
    const TimePoint since =
        stale_since_.try_emplace({observer, subject}, world_.now()).first->second;
    bool is_isolated = true;
    for (HostId other = 0; other < world_.size(); ++other)
        is_isolated = is_isolated && (other == observer || !is_reachable(observer, other));
    const Duration patience = suspicion_max(world_.config(observer).swim, world_.size());
    if (world_.now() - since > max_staleness + (is_isolated ? patience : 0s))
        report(observer, subject, "is unreachable, but still listed as alive");
}

void AvailabilityChecker::check_failure(HostId observer, const MemberEvent& event) {
    for (HostId subject = 0; subject < world_.size(); ++subject) {
        const auto path = paths_.find({observer, subject});
        if (world_.name(subject) == event.name && path != paths_.end() &&
            is_reachable(observer, subject) &&
            world_.now() - path->second.reachable_since >= max_exclusion) {
            report(observer, subject, "is healthy, but was reported as failed");
        }
    }
}

bool AvailabilityChecker::is_reachable(HostId observer, HostId subject) const {
    const auto is_up = [this](HostId host) {
        return world_.running(host) && !world_.node(host).leaving();
    };
    const Network& network = world_.network();
    return is_up(observer) && is_up(subject) && network.stream_open(observer, subject) &&
           network.stream_open(subject, observer);
}

void AvailabilityChecker::end_offences() {
    for (auto& [host, ends] : offences_)
        ends.back() = std::min(ends.back(), world_.now());
}

bool AvailabilityChecker::is_repeat_offender(HostId host) const {
    const auto times = offences_.find(host);
    return times != offences_.end() && std::ranges::count_if(times->second, [this](TimePoint time) {
                                           return time > world_.now() - 10min;
                                       }) >= 2;
}

// Returns how `observer` wrongly excludes `subject`, or null if it does not.
const char* AvailabilityChecker::exclusion(HostId observer, HostId subject) const {
    const Node& node = world_.node(observer);
    const std::optional<MemberView> view = node.member(world_.name(subject));
    if (view && (view->held_until || (view->self && node.own_hold())))
        return is_repeat_offender(subject) ? nullptr : "is held out";
    if (!view || view->status != cluster::Status::Alive ||
        view->endpoint != world_.endpoint(subject)) {
        return "is not listed as alive at its address";
    }
    const cluster::Tags tags = cluster::decode_tags(view->tags);
    for (const cluster::ServiceTag& instance :
         world_.node(subject).feature<Publication>().announcer().wanted().tagged()) {
        if (instance.up && !cluster::offers_service(tags, instance.name.service))
            return "has an instance that is not listed as up";
    }
    if (view->data != nullptr &&
        (view->data->services.is_awaited() || view->data->values.is_awaited())) {
        return "has a document that has not arrived";
    }
    for (const ring::Tracker& tracker : node.rings().all())
        if (tracker.in_use()->find(view->name) == ring::no_rank && tracker.next_deadline() == never)
            return "is missing from a settled ring";
    return nullptr;
}

void AvailabilityChecker::report(HostId observer, HostId subject, const std::string& problem) {
    if (violation_.empty()) {
        violation_ = std::to_string(world_.elapsed() / 1ms) + " ms, at " + world_.name(observer) +
                     ": the member " + world_.name(subject) + " " + problem;
    }
}

}  // namespace muster::sim
