// The hooks and changes with which tests drive a LineScript.
#pragma once

#include "agent/core/cluster/tags/tags.h"
#include "tests/unit/hooks/line_script.h"

namespace muster::hooks {

using namespace std::chrono_literals;
using history::Change;
using history::Kind;
using history::MemberState;
using Calls = std::vector<std::string>;

inline Spec on_leader(const std::string& on = "member-join,member-leave,member-failed,user") {
    Spec spec;
    spec.name = "h";
    spec.on = *EventSet::parse(on);
    spec.only = Spec::Only::Leader;
    return spec;
}

inline Change about(Kind kind, const Bytes& subject, std::uint64_t number = 0) {
    Change change;
    change.kind = kind;
    change.subject = subject;
    (kind == Kind::KvChanged ? change.number_before : change.number) = number;
    return change;
}

inline Change about_x(Kind kind, MemberState to, const Bytes& role = "web",
                      std::uint16_t port = 1) {
    Change change = about(kind, "x");
    change.to = to;
    change.tags = *cluster::encode_tags({{"role", role}});
    change.endpoint = *Endpoint::from_bytes("\x7f\1\1\1", port);
    return change;
}

inline Change x_joins(const Bytes& role = "web", std::uint16_t port = 1) {
    return about_x(Kind::MemberJoin, MemberState::Alive, role, port);
}
inline Change x_fails() {
    return about_x(Kind::MemberFailed, MemberState::Failed);
}
inline Change x_leaves() {
    return about_x(Kind::MemberLeave, MemberState::Left);
}
inline Change deploy(std::uint64_t ltime = 1) {
    return about(Kind::UserEvent, "deploy", ltime);
}

// Three hosts that have finished with the join of x.
struct Settled : LineScript {
    explicit Settled(const Spec& hook = on_leader()) : LineScript(hook, "abc") {
        see("abc", x_joins());
        run_for(15s);
    }
};

inline Change x_gets_role(const Bytes& role) {
    return about_x(Kind::MemberUpdate, MemberState::Alive, role);
}
inline Change after_restart(Change change) {
    change.cause = history::cause_restart;
    return change;
}

}  // namespace muster::hooks
