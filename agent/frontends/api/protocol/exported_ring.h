// Turns the reply to `ring-export` back into a member set, from which a client builds the ring.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "agent/core/ring/member_set.h"
#include "agent/frontends/api/protocol/ring.h"

namespace muster::api {

// The caller must compare the result's fingerprint with the reply's.
inline ring::SharedMembers members_of(const RingExportReply& exported) {
    const bool uses_vnodes = exported.algorithm == ring::to_string(ring::Algorithm::Vnodes);
    const ring::Placement function{
        uses_vnodes ? ring::Algorithm::Vnodes : ring::Algorithm::Rendezvous,
        static_cast<std::uint32_t>(exported.vnodes)};
    std::vector<ring::Member> members;
    members.reserve(exported.members.size());
    for (const RingExportReply::Member& member : exported.members) {
        members.push_back({.name = member.name,
                           .weight = static_cast<std::uint32_t>(member.weight),
                           .zone = member.zone});
    }
    return std::make_shared<const ring::MemberSet>(function, std::move(members));
}

}  // namespace muster::api
