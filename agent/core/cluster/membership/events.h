// The events that the cluster layer reports about members.
#pragma once

#include <cstdint>

#include "agent/core/cluster/lamport.h"
#include "agent/core/cluster/membership/status.h"
#include "swim/base/lookup.h"
#include "swim/base/notice.h"
#include "swim/base/request.h"
#include "swim/output.h"

namespace muster {

// A change to a member's reported state. API streams, hooks and the journal carry these events.
struct MemberEvent {
    enum class Kind : std::uint8_t { Join, Leave, Failed, Update, Reap, Suspect, Cleared };
    Kind kind;
    std::uint64_t index = 0;  // Members::index() after this change
    Bytes name;
    Endpoint endpoint;
    Bytes tags;         // encoded; see agent/core/cluster/tags/tags.h
    Bytes tags_before;  // set only for Kind::Update
    swim::Versions versions;
    cluster::Status from = cluster::Status::None;
    cluster::Status to = cluster::Status::None;
    std::uint32_t incarnation = 0;
    swim::Cause cause;
};
inline constexpr std::size_t member_event_kinds = 7;
// Returns Serf's event name, such as "member-join". muster adds "member-suspect" and
// "member-cleared".
constexpr const char* to_string(MemberEvent::Kind kind) {
    return enum_name(kind, {"member-join", "member-leave", "member-failed", "member-update",
                            "member-reap", "member-suspect", "member-cleared"});
}

// Reports that another host claims a member's name. The member table is unchanged.
struct NameConflict {
    Bytes name;
    Endpoint ours;   // the address in the local member table
    Endpoint other;  // the address of the other host
};

}  // namespace muster
