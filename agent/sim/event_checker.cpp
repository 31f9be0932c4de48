#include "agent/sim/event_checker.h"

#include <fmt/format.h>

#include <array>

namespace muster::sim {

namespace {

using cluster::Status;

bool is_gone(Status status) {
    return status == Status::Failed || status == Status::Left || status == Status::None;
}

}  // namespace

void EventChecker::restore(std::span<const MemberView> members) {
    constexpr TimePoint long_ago{-std::chrono::hours(1)};  // before the simulation started
    for (const MemberView& member : members) {
        if (!member.self && is_gone(member.status)) {
            view_[Bytes(member.name)] = {member.status, member.incarnation, member.endpoint,
                                         long_ago};
        }
    }
}

// Applies the events to `view_`, so that a later check() detects changes that had no event.
void EventChecker::observe(TimePoint now, std::span<const MemberEvent> events,
                           std::uint64_t index) {
    const bool went_back = index < index_;
    if (went_back)
        add_violation({}, "its index went back");
    for (const MemberEvent& event : events) {
        if (event.index <= index_)
            add_violation(event.name, "an event's index does not rise");
        index_ = event.index;
        observe(now, event);
    }
    if (!went_back && index_ > index)
        add_violation({}, "an event's index is beyond the view's");
    index_ = index;
}

void EventChecker::observe(TimePoint now, const MemberEvent& event) {
    MemberRecord& record = view_[event.name];
    const bool silent = is_present(event.from) && is_present(record.status);
    // If a member was already held out when we joined, its first event is the end of the hold.
    const bool held_out_at_join =
        event.from == Status::Failed && record.status == Status::None && event.to != Status::Failed;
    if (event.from != record.status && !silent && !held_out_at_join) {
        add_violation(event.name, fmt::format("an event starts at {}, the last one ended at {}",
                                              cluster::to_string(event.from),
                                              cluster::to_string(record.status)));
    }
    if (record.status == Status::Left && is_present(event.to) &&
        event.incarnation <= record.incarnation && event.endpoint == record.endpoint &&
        !reaped(now, record)) {
        add_violation(event.name, "it had left, and is back without a new life");
    }
    record.status = event.to;
    if (is_gone(event.to) && (!is_gone(event.from) || held_out_at_join))
        record.departed = now;
}

void EventChecker::observe(std::span<const cluster::IncomingEvent> events) {
    for (const cluster::IncomingEvent& event : events)
        if (!seen_user_events_.emplace(event.ltime, event.name, event.payload).second)
            add_violation({}, "it is told twice of the user event " + event.name);
}

void EventChecker::check(TimePoint now, const MemberView& member, bool self_active) {
    MemberRecord& before = view_[Bytes(member.name)];
    const bool held_out_at_join =
        member.held_until && member.status == Status::Failed && before.status == Status::None;
    if (member.status != before.status && !held_out_at_join &&
        !(is_present(member.status) && is_present(before.status))) {
        add_violation(member.name, fmt::format("it is {}, its events ended at {}",
                                               cluster::to_string(member.status),
                                               cluster::to_string(before.status)));
    }
    if (member.incarnation < before.incarnation && member.endpoint == before.endpoint &&
        !(before.departed != TimePoint{} && reaped(now, before))) {
        add_violation(member.name, fmt::format("its incarnation went back from {} to {}",
                                               before.incarnation, member.incarnation));
    }
    if (held_out_at_join)
        before.departed = now;
    if (member.self && self_active && !is_present(member.status))
        add_violation(member.name, "it holds itself for gone");
    if (member.suspect && !is_present(member.status))
        add_violation(member.name, "it is gone and suspect");
    if (is_present(member.status))
        before.departed = {};
    before.status = member.status;
    before.incarnation = member.incarnation;
    before.endpoint = member.endpoint;
}

void EventChecker::check(TimePoint now, std::span<const MemberView> members, const NodeStats& stats,
                         bool self_active) {
    std::array<std::size_t, 5> counts{};
    std::size_t self_count = 0;
    for (const MemberView& member : members) {
        ++counts[static_cast<std::size_t>(member.status)];
        self_count += member.self ? 1U : 0U;
        check(now, member, self_active);
    }
    const auto count = [&](Status status) { return counts[static_cast<std::size_t>(status)]; };
    if (members.size() != stats.members || count(Status::Alive) != stats.alive ||
        count(Status::Leaving) != stats.leaving || count(Status::Left) != stats.left ||
        count(Status::Failed) != stats.failed) {
        add_violation({}, "it counts other members than it lists");
    }
    if (self_active && self_count != 1)
        add_violation({}, "it lists itself " + std::to_string(self_count) + " times");
    check(stats);
}

void EventChecker::check(const NodeStats& stats) {
    if (stats.intent_queue > limits_.queue_max || stats.event_queue > limits_.queue_max ||
        stats.query_queue > limits_.queue_max) {
        add_violation({}, "a queue has outgrown its limit");
    }
    // A queued update replaces any older one about the same member.
    if (stats.member_queue > name_count_)
        add_violation({}, "it queues more statements than there are members");
    if (stats.members > name_count_)
        add_violation({}, "it reports more members than there are names");
}

bool EventChecker::reaped(TimePoint now, const MemberRecord& record) const {
    return now - record.departed > limits_.reaped_after;
}

void EventChecker::add_violation(BytesView member, std::string message) {
    violations_.push_back({Bytes(member), std::move(message)});
}

}  // namespace muster::sim
