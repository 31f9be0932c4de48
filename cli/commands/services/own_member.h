// Looks up the agent's own entry in its member list.
#pragma once

#include <utility>

#include "cli/context.h"

namespace muster::cli {

inline Result<api::MemberInfo> fetch_own_member(Client& client) {
    Result<api::MembersReply> view = client.members();
    if (!view)
        return view.error();
    for (api::MemberInfo& member : view->members)
        if (member.self.value_or(false))
            return std::move(member);
    return Error{"the agent does not list itself as a member"};
}

}  // namespace muster::cli
