#include "agent/features/history/service_changes.h"

#include <algorithm>

#include "agent/features/history/member_rows.h"
#include "agent/features/services/marks.h"
#include "agent/features/services/published.h"

namespace muster::history {

namespace {

using services::Instance;

// `extras` is a health text, a space, and a section without descriptions.
std::vector<services::ServiceTag> decode_extras(BytesView extras) {
    const std::size_t space = extras.find(' ');
    if (space == BytesView::npos)
        return {};
    const data::Document document{
        .services = {data::State::Current, std::make_shared<const Bytes>(extras.substr(space + 1))},
        .health = Bytes(extras.substr(0, space))};
    return services::Published().updated(document).extras();
}

std::vector<Instance> instances_in(BytesView member, MemberState state, const Endpoint& endpoint,
                                   BytesView tags, BytesView extras) {
    return services::instances_of(
        {.name = member,
         .endpoint = endpoint,
         .tags = tags,
         .status = is_live(state) ? cluster::Status::Alive : cluster::Status::Failed},
        decode_extras(extras));
}

const Instance* find_named(const std::vector<Instance>& all, const Instance& wanted) {
    const auto found = std::ranges::partition_point(
        all, [&](const Instance& each) { return each.name < wanted.name; });
    return found != all.end() && found->name == wanted.name ? &*found : nullptr;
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
    return after->healthy() ? "moved" : services::to_string(after->health);
}

Change service_change(Kind kind, const Change& source, const Instance& instance, BytesView tags) {
    Change change;
    change.wall_ns = source.wall_ns;
    change.clock_ns = source.clock_ns;
    change.health = source.health;
    change.kind = kind;
    change.subject = source.subject;
    change.endpoint = instance.endpoint;
    // The tags of other instances would fill the journal when hundreds change together.
    change.tags = tags;
    if (instance.extra) {
        if (Result<Bytes> others = cluster::encode_tags(*instance.tags))
            change.tags = *std::move(others);
    }
    change.payload = instance.name.to_string();
    return change;
}

}  // namespace

std::optional<Bytes> encode_extras(const services::Published* published) {
    if (published == nullptr)
        return Bytes();
    if (!published->section.body())
        return std::nullopt;
    std::vector<services::SectionEntry> entries;
    for (std::size_t i = 0; i < published->section.size(); ++i)
        if (const services::SectionEntry entry = published->section.at(i); entry.slot)
            entries.emplace_back(entry).description = {};
    if (entries.empty())
        return Bytes();
    return services::encode_health({.up = published->up}) + ' ' +
           services::encode_section(0, entries);
}

Change extras_update(Bytes member, Bytes extras) {
    Change change;
    change.kind = Kind::ServiceUp;
    change.subject = std::move(member);
    change.extras = std::move(extras);
    return change;
}

bool is_extras_update(const Change& change) {
    return change.extras && !is_member_event(change.kind);
}

std::vector<Change> service_changes(const MemberEntry* before, const Change& change,
                                    BytesView extras_before) {
    const std::vector<Instance> current =
        instances_in(change.subject, change.to, change.endpoint, change.tags,
                     change.extras ? BytesView(*change.extras) : extras_before);
    std::vector<Instance> previous;
    std::vector<Change> changes;
    if (before != nullptr) {
        previous = instances_in(change.subject, before->state, before->endpoint, before->tags,
                                extras_before);
        for (const Instance& instance : previous) {
            if (!instance.healthy() || is_healthy_in(current, instance))
                continue;
            changes.push_back(service_change(Kind::ServiceDown, change, instance, before->tags));
            changes.back().cause = reason_for_down(change, find_named(current, instance));
            mark_if_forgotten(change, changes.back());
            const Bytes counter =
                services::split_tags({change.subject, change.endpoint, change.tags}).counter;
            if (services::has_mark(counter, services::Mark::Drained, instance.name))
                changes.back().number = 1;
        }
    }
    for (const Instance& instance : current)
        if (instance.healthy() && !is_healthy_in(previous, instance))
            changes.push_back(service_change(Kind::ServiceUp, change, instance, change.tags));
    return changes;
}

bool follows_member_failure(const Change& change) {
    return change.kind == Kind::ServiceDown &&
           (change.cause == services::to_string(services::Health::Failed) || is_forgotten(change));
}

Bytes instance_key(const Change& change) {
    return change.payload + ' ' + change.endpoint.to_string() + ' ' + change.subject;
}

}  // namespace muster::history
