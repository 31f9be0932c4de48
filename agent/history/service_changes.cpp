#include "agent/history/service_changes.h"

#include <algorithm>

#include "agent/services/instance.h"

namespace muster::history {

namespace {

using services::Instance;

std::vector<Instance> instances_in(MemberState state, const Endpoint& endpoint, BytesView tags) {
    return services::instances_of(
        {.name = {},
         .endpoint = endpoint,
         .tags = tags,
         .status = is_live(state) ? cluster::Status::Alive : cluster::Status::Failed});
}

const Instance* find_named(const std::vector<Instance>& all, const Instance& wanted) {
    const auto found = std::find_if(all.begin(), all.end(),
                                    [&](const Instance& each) { return each.name == wanted.name; });
    return found != all.end() ? &*found : nullptr;
}

bool is_healthy_in(const std::vector<Instance>& all, const Instance& wanted) {
    const Instance* found = find_named(all, wanted);
    return found != nullptr && found->healthy() && found->endpoint == wanted.endpoint;
}

// `after` is the instance after the change, or null if it is gone.
const char* reason_for_down(const Change& change, const Instance* after) {
    if (change.to == MemberState::Left)
        return "left";
    if (after == nullptr || change.to == MemberState::None)
        return "removed";
    return after->healthy() ? "moved" : services::reason_name(after->health);
}

Change service_change(Kind kind, const Change& source, const Instance& instance, BytesView tags) {
    Change change;
    change.wall_ns = source.wall_ns;
    change.clock_ns = source.clock_ns;
    change.health = source.health;
    change.kind = kind;
    change.subject = source.subject;
    change.endpoint = instance.endpoint;
    change.tags = tags;
    change.payload = instance.name.to_string();
    return change;
}

}  // namespace

std::vector<Change> service_changes(const MemberEntry* before, const Change& change) {
    const std::vector<Instance> current = instances_in(change.to, change.endpoint, change.tags);
    std::vector<Instance> previous;
    std::vector<Change> changes;
    if (before != nullptr) {
        previous = instances_in(before->state, before->endpoint, before->tags);
        for (const Instance& instance : previous) {
            if (!instance.healthy() || is_healthy_in(current, instance))
                continue;
            changes.push_back(service_change(Kind::ServiceDown, change, instance, before->tags));
            changes.back().cause = reason_for_down(change, find_named(current, instance));
        }
    }
    for (const Instance& instance : current)
        if (instance.healthy() && !is_healthy_in(previous, instance))
            changes.push_back(service_change(Kind::ServiceUp, change, instance, change.tags));
    return changes;
}

}  // namespace muster::history
