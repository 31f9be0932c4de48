#include "agent/features/history/status_times.h"

#include "swim/base/startup.h"

namespace muster::history {

void StatusTimes::restore(TimePoint now, std::int64_t wall_ns, const MemberSnapshot& recorded,
                          bool has_rebooted) {
    startup_end_ = now + startup_period;
    for (const auto& [name, entry] : recorded) {
        // A time in the future means that the clock has not been set yet.
        const bool is_valid = entry.since_ns > 0 && entry.since_ns <= wall_ns;
        if (entry.state == MemberState::Alive && has_rebooted)
            entries_[name] = {entry.state, now};
        else if (entry.state != MemberState::Suspect && is_valid)
            entries_[name] = {entry.state, now - Duration(wall_ns - entry.since_ns)};
    }
}

void StatusTimes::observe_inferred_failure(TimePoint now, const Bytes& member) {
    entries_[member] = {MemberState::Failed, now};
}

void StatusTimes::observe(TimePoint now, const MemberEvent& event) {
    using Event = MemberEvent::Kind;
    if (event.kind == Event::Suspect) {
        if (!since(event.name, MemberState::Suspect))
            entries_[event.name] = {MemberState::Suspect, now};
    } else if (event.kind == Event::Cleared || event.kind == Event::Update) {
        if (since(event.name, MemberState::Suspect))
            entries_[event.name] = {MemberState::Alive, now};
    } else if (event.kind != Event::Join || now >= startup_end_) {
        entries_.erase(event.name);
    }
}

std::optional<TimePoint> StatusTimes::since(BytesView member, MemberState state) const {
    const auto found = entries_.find(member);
    if (found == entries_.end() || found->second.state != state)
        return std::nullopt;
    return found->second.since;
}

}  // namespace muster::history
