#include "cli/member_option.h"

#include "swim/base/shell_words.h"

namespace muster::cli {

Result<api::ForwardReply> forward(const Context& context, const api::ForwardRequest& request) {
    Result<api::ForwardReply> reply = context.request(commands::forward, request);
    if (reply && reply->replies.empty())
        return Error{"the agent's reply names no member"};
    return reply;
}

std::string error_text(const api::ForwardedReply& reply) {
    constexpr std::string_view local_option = "--local`";  // in a suggested command
    std::string error = reply.error;
    if (const std::size_t at = error.find(local_option); at != std::string::npos)
        error.replace(at, local_option.size(), shell_option("--member", reply.member) + "`");
    return reply.member + ": " + error;
}

Flag& MemberOption::declare(FlagSet& flags, std::string_view help) {
    return flags.option("--member", "MEMBER", name, help).not_empty();
}

}  // namespace muster::cli
