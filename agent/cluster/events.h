// The events that the cluster layer reports about members.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "agent/cluster/lamport.h"
#include "agent/cluster/status.h"
#include "swim/base/notice.h"
#include "swim/base/request.h"
#include "swim/output.h"

namespace muster {

// A change of what this agent reports about a member: what API streams, hooks and the journal
// carry.
struct MemberEvent {
    enum class Kind : std::uint8_t { Join, Leave, Failed, Update, Reap, Suspect, Cleared };
    Kind kind;
    std::uint64_t index = 0;  // the view's index after this change
    Bytes name;
    Endpoint endpoint;
    Bytes tags;  // encoded, as cluster/tags.h reads it
    swim::Versions versions;
    cluster::Status from = cluster::Status::None;
    cluster::Status to = cluster::Status::None;
    std::uint32_t incarnation = 0;
    swim::Cause cause;
};
inline constexpr std::size_t member_event_kinds = 7;
const char* to_string(MemberEvent::Kind kind);  // "member-join", ...: Serf's names;
                                                // "member-suspect", "member-cleared"

// Another host claims a name. Nothing was changed by it.
struct NameConflict {
    Bytes name;
    Endpoint ours;   // where we hold the name to be
    Endpoint other;  // who claims it
};

}  // namespace muster
