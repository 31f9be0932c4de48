#include "agent/history/change.h"

#include "agent/ring/member_set.h"

namespace muster::history {

const char* to_string(Kind kind) {
    switch (kind) {
        case Kind::Start:
            return "start";
        case Kind::MemberJoin:
            return "member-join";
        case Kind::MemberLeave:
            return "member-leave";
        case Kind::MemberFailed:
            return "member-failed";
        case Kind::MemberUpdate:
            return "member-update";
        case Kind::MemberReap:
            return "member-reap";
        case Kind::MemberSuspect:
            return "member-suspect";
        case Kind::MemberCleared:
            return "member-cleared";
        case Kind::Conflict:
            return "conflict";
        case Kind::UserEvent:
            return "user";
        case Kind::LeaderAcquired:
            return "leader-acquired";
        case Kind::LeaderLost:
            return "leader-lost";
        case Kind::NewLeader:
            return "new-leader";
        case Kind::QuorumLost:
            return "quorum-lost";
        case Kind::QuorumRegained:
            return "quorum-regained";
        case Kind::Ring:
            return "ring-changed";
        case Kind::MembersMissing:
            return "members-missing";
        case Kind::MembersBack:
            return "members-back";
        case Kind::Gap:
            break;
    }
    return "gap";
}

const char* to_string(MemberState state) {
    switch (state) {
        case MemberState::None:
            return "none";
        case MemberState::Alive:
            return "alive";
        case MemberState::Suspect:
            return "suspect";
        case MemberState::Left:
            return "left";
        case MemberState::Failed:
            break;
    }
    return "failed";
}

MemberState member_state_of(cluster::Status status, bool suspect) {
    switch (status) {
        case cluster::Status::None:
            return MemberState::None;
        case cluster::Status::Alive:
        case cluster::Status::Leaving:
            return suspect ? MemberState::Suspect : MemberState::Alive;
        case cluster::Status::Left:
            return MemberState::Left;
        case cluster::Status::Failed:
            break;
    }
    return MemberState::Failed;
}

bool is_member_event(Kind kind) {
    return kind >= Kind::MemberJoin && kind <= Kind::MemberCleared;
}

Change change_of(const MemberEvent& event) {
    static constexpr Kind kinds[] = {Kind::MemberJoin,   Kind::MemberLeave, Kind::MemberFailed,
                                     Kind::MemberUpdate, Kind::MemberReap,  Kind::MemberSuspect,
                                     Kind::MemberCleared};
    Change change;
    change.kind = kinds[static_cast<std::size_t>(event.kind)];
    change.subject = event.name;
    change.from = member_state_of(event.from, /*suspect=*/false);
    change.to = member_state_of(event.to, event.kind == MemberEvent::Kind::Suspect);
    change.incarnation = event.incarnation;
    change.endpoint = event.endpoint;
    change.versions = event.versions;
    change.tags = event.tags;
    change.cause = swim::to_string(event.cause.kind);
    change.by = event.cause.by;
    change.others = event.cause.others;
    return change;
}

Change change_of(const NameConflict& conflict) {
    Change change;
    change.kind = Kind::Conflict;
    change.subject = conflict.name;
    change.endpoint = conflict.other;
    change.cause = cause_conflict;
    return change;
}

Change change_of(const cluster::IncomingEvent& event) {
    Change change;
    change.kind = Kind::UserEvent;
    change.subject = event.name;
    change.number = event.ltime;
    change.payload = event.payload;
    return change;
}

Change change_of(const election::Event& event) {
    static constexpr Kind kinds[] = {Kind::LeaderAcquired, Kind::LeaderLost, Kind::NewLeader,
                                     Kind::QuorumLost, Kind::QuorumRegained};
    Change change;
    change.kind = kinds[static_cast<std::size_t>(event.kind)];
    change.subject = event.leader;
    change.number = event.term;
    return change;
}

Change change_of(const ring::Change& ring_change) {
    Change change;
    change.kind = Kind::Ring;
    change.subject = ring_change.ring;
    change.number_before = ring_change.before->fingerprint();
    change.number = ring_change.after->fingerprint();
    return change;
}

}  // namespace muster::history
