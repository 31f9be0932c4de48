// The option --member of commands that act on this agent or, through it, on another member.
#pragma once

#include "agent/frontends/api/protocol/forward.h"
#include "cli/context.h"
#include "cli/flag_set.h"

namespace muster::cli {

// A change is stored and announced before it is answered, and a change of voters may take 40 s.
inline constexpr Duration remote_change_timeout = api::max_forward_timeout;

// Like Context::request(). A reply has at least one member.
Result<api::ForwardReply> forward(const Context& context, const api::ForwardRequest& request);
// Returns "MEMBER: ERROR".
std::string error_text(const api::ForwardedReply& reply);

struct MemberOption {
    Bytes name;  // empty for this agent

    Flag& declare(FlagSet& flags, std::string_view help = "do this on another member");
    // Returns "this host", or the member's name.
    std::string host() const { return name.empty() ? "this host" : format::printable(name); }

    template <class Request, class Reply>
    Result<Reply> request(const Context& context, const api::Command<Request, Reply>& command,
                          const std::type_identity_t<Request>& body = {}) const {
        if (name.empty())
            return context.request(command, body);
        const bool is_change = *api::remote_access_for(command.name) == api::RemoteAccess::Change;
        const Result<api::ForwardReply> all = forward(
            context, api::ForwardRequest::of({name}, command, body,
                                             is_change ? remote_change_timeout : Duration()));
        if (!all)
            return all.error();
        const api::ForwardedReply& reply = all->replies.front();
        return reply.error.empty() ? reply.as<Reply>() : Error{error_text(reply)};
    }
};

}  // namespace muster::cli
