// Implements client::Agent. Each request is retried until it succeeds or the timeout expires.
#include <utility>

#include "agent/api/protocol/leader.h"
#include "agent/client/reconnecting_client.h"

namespace muster::client {

struct Agent::Parts {
    explicit Parts(const Options& options) : timeout(options.patience), connection(options) {}

    template <class Reply>
    Reply call(const api::Command<api::NoBody, Reply>& command) {
        const api::Deadline deadline = deadline_in(timeout);
        while (api::Client* const agent = connection.open(deadline)) {
            Result<Reply> result = agent->call(command, {}, {.deadline = deadline});
            if (result) {
                connection.record_success();
                return *std::move(result);
            }
            connection.record_failure(result.error());
        }
        throw connection.error();
    }

    Duration timeout;
    ReconnectingClient connection;
};

Agent::Agent(const Options& options) : parts_(std::make_unique<Parts>(options)) {}
Agent::Agent(Agent&&) noexcept = default;
Agent& Agent::operator=(Agent&&) noexcept = default;
Agent::~Agent() = default;

std::vector<Member> Agent::members() {
    const api::MembersReply reply = parts_->call(api::commands::members);
    std::vector<Member> members;
    members.reserve(reply.members.size());
    for (const api::MemberInfo& read : reply.members) {
        Member& member = members.emplace_back();
        member.name = read.name;
        member.address = read.endpoint.ip_text();
        member.port = read.endpoint.port();
        member.status = read.shown_status();
        member.tags.insert(read.tags.begin(), read.tags.end());
        member.self = read.self.value_or(false);
    }
    return members;
}

Leader Agent::leader() {
    const api::LeaderReply reply = parts_->call(api::commands::leader);
    Leader leader;
    leader.name = reply.leader;
    leader.self = reply.self;
    leader.fenced = reply.fenced;
    leader.term = reply.term.value_or(0);
    leader.reason = reply.reason;
    return leader;
}

}  // namespace muster::client
