#include "agent/features/history/leader_note.h"

namespace muster::history {

namespace {

constexpr std::string_view cause_note = "note";

}  // namespace

Change change_of(const LeaderNote& note) {
    Change change;
    change.kind = Kind::NewLeader;
    change.cause = cause_note;
    change.subject = note.leader;
    change.number = note.term;
    change.number_before = static_cast<std::uint64_t>(note.state);
    return change;
}

std::optional<LeaderNote> leader_note_in(const Change& change) {
    if (change.kind != Kind::NewLeader || change.cause != cause_note)
        return std::nullopt;
    return LeaderNote{static_cast<LeaderNote::State>(change.number_before), change.subject,
                      change.term()};
}

}  // namespace muster::history
