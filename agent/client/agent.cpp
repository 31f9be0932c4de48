// Implements client::Agent. Each request is retried until it succeeds or the timeout expires.
#include <utility>

#include "agent/api/messages/reply_reader_leader.h"
#include "agent/client/reconnecting_client.h"

namespace muster::client {

struct Agent::Parts {
    explicit Parts(const Options& options) : patience(options.patience), line(options) {}

    template <class Answer>
    Answer ask(api::Command command, Result<Answer> (*read)(const api::Value& body)) {
        const api::Deadline deadline = deadline_in(patience);
        while (api::Client* const agent = line.open(deadline)) {
            const auto reply = agent->call_within(command, {}, deadline);
            Result<Answer> answer = !reply                 ? Result<Answer>(reply.error())
                                    : reply->error.empty() ? read(reply->body)
                                                           : muster::Error{reply->error};
            if (answer) {
                line.works();
                return *std::move(answer);
            }
            line.broke(answer.error());
        }
        throw line.error();
    }

    Duration patience;
    Line line;
};

Agent::Agent(const Options& options) : parts_(std::make_unique<Parts>(options)) {}
Agent::Agent(Agent&&) noexcept = default;
Agent& Agent::operator=(Agent&&) noexcept = default;
Agent::~Agent() = default;

std::vector<Member> Agent::members() {
    const auto told = parts_->ask<api::ReadMembers>(api::Command::Members, api::read_members);
    std::vector<Member> members;
    members.reserve(told.members.size());
    for (const api::ReadMember& read : told.members) {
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
    const auto told = parts_->ask<api::ReadLeader>(api::Command::Leader, api::read_leader);
    Leader leader;
    leader.name = told.leader;
    leader.self = told.self;
    leader.fenced = told.fenced;
    leader.term = told.term.value_or(0);
    leader.reason = told.reason;
    return leader;
}

}  // namespace muster::client
