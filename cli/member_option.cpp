#include "cli/member_option.h"

namespace muster::cli {

Result<api::ForwardReply> forward(const Context& context, const api::ForwardRequest& request) {
    Result<api::ForwardReply> reply = context.request(commands::forward, request);
    if (!reply && reply.error().code == ErrorCode::UnknownCommand)
        return Error{"this agent is too old to ask other members: run the command on their hosts"};
    if (reply && reply->replies.empty())
        return Error{"the agent's reply names no member"};
    return reply;
}

std::string error_text(const api::ForwardedReply& reply) {
    return reply.member + ": " + reply.error;
}

Flag& MemberOption::declare(FlagSet& flags, std::string_view help) {
    return flags.option("--member", "MEMBER", name, help).not_empty();
}

}  // namespace muster::cli
