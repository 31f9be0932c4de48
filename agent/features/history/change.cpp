#include "agent/features/history/change.h"

#include "agent/core/ring/member_set.h"
#include "agent/features/history/lock_event.h"
#include "agent/features/history/ring_diff.h"
#include "swim/base/assert.h"
#include "swim/base/lookup.h"

namespace muster::history {

namespace {

using Source = Field::Source;

constexpr Field start_fields[] = {{Source::Subject, "member", nullptr},
                                  {Source::PayloadText, "version", "MUSTER_VERSION"}};
constexpr Field conflict_fields[] = {{Source::Subject, "member", "MUSTER_MEMBER"},
                                     {Source::Address, "other", "MUSTER_OTHER"}};
constexpr Field user_fields[] = {{Source::Subject, "name", "MUSTER_USER_EVENT"},
                                 {Source::Payload, "payload", nullptr},
                                 {Source::Number, "ltime", "MUSTER_USER_LTIME"}};
// MUSTER_LEADER and MUSTER_TERM are not listed, because every hook gets them.
constexpr Field leader_fields[] = {{Source::Subject, "leader", nullptr},
                                   {Source::Number, "term", nullptr}};
// The reason "restart" marks an event that repeats the last one of the previous run.
constexpr Field repeatable_leader_fields[] = {{Source::Subject, "leader", nullptr},
                                              {Source::Number, "term", nullptr},
                                              {Source::CauseIfAny, "reason", nullptr}};
constexpr Field unfenced_leader_fields[] = {{Source::Subject, "leader", nullptr},
                                            {Source::CauseIfAny, "reason", nullptr}};
constexpr Field ring_fields[] = {{Source::Subject, "ring", "MUSTER_RING"},
                                 {Source::FingerprintBefore, "before", "MUSTER_RING_BEFORE"},
                                 {Source::Fingerprint, "after", "MUSTER_RING_AFTER"}};
constexpr Field gap_fields[] = {{Source::SubjectIfAny, "hook", nullptr},
                                {Source::Number, "lost", "MUSTER_LOST"},
                                {Source::CauseIfAny, "reason", "MUSTER_REASON"}};
constexpr Field reachability_fields[] = {{Source::Number, "alive", "MUSTER_ALIVE"},
                                         {Source::NumberBefore, "known", "MUSTER_KNOWN"}};
constexpr Field service_down_fields[] = {{Source::Subject, "member", "MUSTER_MEMBER"},
                                         {Source::ServiceName, "service", "MUSTER_SERVICE"},
                                         {Source::InstanceId, "id", "MUSTER_SERVICE_ID"},
                                         {Source::Address, "address", "MUSTER_ADDR"},
                                         {Source::CauseIfAny, "reason", "MUSTER_REASON"},
                                         {Source::Drained, "drained", "MUSTER_DRAINED"}};
constexpr std::span<const Field> service_up_fields(service_down_fields,
                                                   std::size(service_down_fields) - 1);
constexpr Field service_tags_fields[] = {{Source::Subject, "member", "MUSTER_MEMBER"},
                                         {Source::ServiceName, "service", "MUSTER_SERVICE"},
                                         {Source::InstanceId, "id", "MUSTER_SERVICE_ID"},
                                         {Source::CauseIfAny, "change", "MUSTER_TAG_CHANGE"}};
constexpr Field host_fields[] = {{Source::Subject, "host", nullptr}};
constexpr Field kv_fields[] = {{Source::Others, "keys", "MUSTER_KV_KEYS"},
                               {Source::Number, "omitted", "MUSTER_KV_OMITTED"}};
constexpr Field acquisition_fields[] = {{Source::Subject, "lock", "MUSTER_LOCK"},
                                        {Source::PayloadText, "token", "MUSTER_LOCK_TOKEN"},
                                        {Source::Number, "slot", "MUSTER_LOCK_SLOT"},
                                        {Source::NumberBefore, "omitted", nullptr}};
constexpr Field lock_fields[] = {{Source::Subject, "lock", "MUSTER_LOCK"},
                                 {Source::PayloadText, "token", "MUSTER_LOCK_TOKEN"},
                                 {Source::Number, "slot", "MUSTER_LOCK_SLOT"},
                                 {Source::CauseIfAny, "reason", "MUSTER_REASON"}};
constexpr Field job_fields[] = {{Source::Subject, "job", "MUSTER_JOB"},
                                {Source::PayloadText, "member", "MUSTER_MEMBER"},
                                {Source::Number, "period", "MUSTER_PERIOD"}};

constexpr KindInfo kind_table[] = {
    {Kind::Start, "start", Category::Other, Streams::None, start_fields},
    {Kind::MemberJoin, "member-join", Category::Member, Streams::Serf, {}},
    {Kind::MemberLeave, "member-leave", Category::Member, Streams::Serf, {}},
    {Kind::MemberFailed, "member-failed", Category::Member, Streams::Serf, {}},
    {Kind::MemberUpdate, "member-update", Category::Member, Streams::Serf, {}},
    {Kind::MemberReap, "member-reap", Category::Member, Streams::Serf, {}},
    {Kind::MemberSuspect, "member-suspect", Category::Member, Streams::Extended, {}},
    {Kind::MemberCleared, "member-cleared", Category::Member, Streams::Extended, {}},
    {Kind::Conflict, "conflict", Category::Other, Streams::None, conflict_fields},
    {Kind::UserEvent, "user", Category::Other, Streams::Serf, user_fields},
    {Kind::LeaderAcquired, "leader-acquired", Category::Leader, Streams::Extended, leader_fields},
    {Kind::LeaderLost, "leader-lost", Category::Leader, Streams::Extended, leader_fields},
    {Kind::NewLeader, "new-leader", Category::Leader, Streams::Extended, repeatable_leader_fields},
    {Kind::QuorumLost, "quorum-lost", Category::Leader, Streams::Extended,
     repeatable_leader_fields},
    {Kind::QuorumRegained, "quorum-regained", Category::Leader, Streams::Extended, leader_fields},
    {Kind::Ring, "ring-changed", Category::Other, Streams::ByName, ring_fields},
    {Kind::Gap, "gap", Category::Other, Streams::None, gap_fields},
    {Kind::MembersMissing, "members-missing", Category::Reachability, Streams::Extended,
     reachability_fields},
    {Kind::MembersBack, "members-back", Category::Reachability, Streams::Extended,
     reachability_fields},
    {Kind::ServiceUp, "service-up", Category::Service, Streams::None, service_up_fields},
    {Kind::ServiceDown, "service-down", Category::Service, Streams::None, service_down_fields},
    {Kind::LockAcquired, "lock-acquired", Category::Lock, Streams::ByName, acquisition_fields},
    {Kind::LockReleased, "lock-released", Category::Lock, Streams::ByName, lock_fields},
    {Kind::LockLost, "lock-lost", Category::Lock, Streams::ByName, lock_fields},
    {Kind::LockKept, "lock-kept", Category::Lock, Streams::ByName, lock_fields},
    {Kind::JobClaimed, "job-claimed", Category::Job, Streams::None, job_fields},
    {Kind::JobSkipped, "job-skipped", Category::Job, Streams::None, job_fields},
    {Kind::ServiceTags, "service-tags", Category::Other, Streams::None, service_tags_fields},
    {Kind::KvChanged, "kv-changed", Category::Other, Streams::None, kv_fields},
    {Kind::UnfencedLeader, "unfenced-leader", Category::Other, Streams::None,
     unfenced_leader_fields},
    {Kind::HostReadmitted, "host-readmitted", Category::Other, Streams::None, host_fields},
};

constexpr bool has_each_kind_in_order() {
    std::size_t number = 0;
    for (const KindInfo& info : kind_table)
        if (static_cast<std::size_t>(info.kind) != ++number)
            return false;
    return number == static_cast<std::size_t>(last_kind);
}
static_assert(has_each_kind_in_order());

}  // namespace

std::span<const KindInfo> all_kinds() {
    return kind_table;
}

const KindInfo& info_of(Kind kind) {
    MUSTER_ASSERT(kind >= Kind::Start && kind <= last_kind);
    return kind_table[static_cast<std::size_t>(kind) - 1];
}

const KindInfo* find_kind(std::string_view name) {
    for (const KindInfo& info : kind_table)
        if (name == info.name)
            return &info;
    return nullptr;
}

const char* to_string(Kind kind) {
    return info_of(kind).name;
}

const char* to_string(MemberState state) {
    return enum_name(state, {"none", "alive", "suspect", "left", "failed"});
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
    return info_of(kind).category == Category::Member;
}

bool is_leader_event(Kind kind) {
    return info_of(kind).category == Category::Leader;
}

bool is_service_event(Kind kind) {
    return info_of(kind).category == Category::Service;
}

bool is_lock_event(Kind kind) {
    return info_of(kind).category == Category::Lock;
}

bool is_job_event(Kind kind) {
    return info_of(kind).category == Category::Job;
}

BytesView service_name_in(BytesView payload) {
    return payload.substr(0, payload.find('.'));
}

BytesView instance_id_in(BytesView payload) {
    const std::size_t dot = payload.find('.');
    return dot == BytesView::npos ? BytesView() : payload.substr(dot + 1);
}

bool was_drained(std::uint64_t number, BytesView cause) {
    return number != 0 || cause == "drained";
}

Kind kind_of(MemberEvent::Kind kind) {
    static constexpr Kind kinds[] = {Kind::MemberJoin,   Kind::MemberLeave, Kind::MemberFailed,
                                     Kind::MemberUpdate, Kind::MemberReap,  Kind::MemberSuspect,
                                     Kind::MemberCleared};
    return kinds[static_cast<std::size_t>(kind)];
}

Kind kind_of(election::Event::Kind kind) {
    static constexpr Kind kinds[] = {Kind::LeaderAcquired, Kind::LeaderLost, Kind::NewLeader,
                                     Kind::QuorumLost, Kind::QuorumRegained};
    return kinds[static_cast<std::size_t>(kind)];
}

Change change_of(const MemberEvent& event) {
    Change change;
    change.kind = kind_of(event.kind);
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
    Change change;
    change.kind = kind_of(event.kind);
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
    change.others = encode_ring_diff(ring_diff_of(ring_change));
    return change;
}

Change change_of(const LockEvent& event, std::uint64_t omitted) {
    Change change;
    change.kind = event.kind;
    change.subject = event.name;
    change.payload = std::to_string(event.token);
    change.number = event.slot;
    change.number_before = omitted;
    change.cause = event.reason;
    return change;
}

}  // namespace muster::history
