#include "agent/features/hooks/test_invocation.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

namespace muster::hooks {

namespace {

constexpr BytesView test_name = "test";

bool reports_lost_member(history::Kind kind) {
    using enum history::Kind;
    return kind == MemberLeave || kind == MemberFailed || kind == MemberReap ||
           kind == MemberSuspect || kind == Conflict || kind == ServiceDown;
}

history::Change made_up_change(history::Kind kind, const Bytes& self,
                               const history::MemberSnapshot& members) {
    history::Change change;
    change.kind = kind;
    change.subject = self;
    change.from = change.to = history::MemberState::Alive;
    if (reports_lost_member(kind)) {
        // RFC 2606 and RFC 5737 reserve the name and the address. The member has no tags, because a
        // tag can identify a machine too.
        change.subject = "test.invalid";
        change.endpoint = *Endpoint::parse("192.0.2.1", 7946);
    } else if (const auto entry = members.find(self); entry != members.end()) {
        change.endpoint = entry->second.endpoint;
        change.tags = entry->second.tags;
        change.incarnation = entry->second.incarnation;
    }
    if (history::is_service_event(kind) || kind == history::Kind::ServiceTags)
        change.payload = test_name;
    if (history::is_job_event(kind))
        change.payload = std::exchange(change.subject, test_name);
    if (history::is_lock_event(kind)) {
        change.subject = test_name;
        change.payload = "0";  // no lock has this token
    }
    return change;
}

Invocation made_up_invocation(const Spec& spec, const Caller& caller,
                              const history::MemberSnapshot& members, std::int64_t wall_ns) {
    history::Change change;
    if (const std::optional<history::Kind> kind = spec.on.sample_kind()) {
        change = made_up_change(*kind, caller.name, members);
    } else if (const std::optional<Bytes> name = spec.on.sample_query(test_name)) {
        return make_invocation(QueryCall{*name, {}, caller.name, 0, max_test_timeout}, spec,
                               caller);
    } else {
        change.kind = history::Kind::UserEvent;
        change.subject = spec.on.sample_user_event(test_name).value_or(Bytes(test_name));
    }
    change.wall_ns = wall_ns;
    change.cause = test_name;
    Call call;
    call.journal_id = test_name;
    if (change.kind == history::Kind::Start || change.kind == history::Kind::Gap)
        call.members = members;
    call.changes.push_back(std::move(change));
    return make_invocation(call, spec, caller);
}

}  // namespace

Invocation make_test_invocation(const Spec& spec, const Caller& caller,
                                const history::MemberSnapshot& members, std::int64_t wall_ns) {
    Invocation invocation = made_up_invocation(spec, caller, members, wall_ns);
    // Only member events have a cause, but every hook must be able to recognise a test.
    if (const std::string cause = "MUSTER_CAUSE=test";
        !std::ranges::contains(invocation.environment, cause)) {
        invocation.environment.push_back(cause);
    }
    return invocation;
}

}  // namespace muster::hooks
