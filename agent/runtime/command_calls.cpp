#include "agent/runtime/command_calls.h"

#include <algorithm>

#include "agent/features/history/member_snapshot.h"
#include "agent/features/remote/driver/remote_driver.h"

namespace muster {

namespace {

constexpr BytesView commands_prefix = "waiting-commands ";

Bytes encode_commands(const std::vector<Bytes>& names) {
    return Bytes(commands_prefix) + history::encode_names(names);
}

// The body of a failed call names no command.
std::vector<Bytes> decode_commands(BytesView body) {
    return body.starts_with(commands_prefix)
               ? history::decode_names(body.substr(commands_prefix.size()))
               : std::vector<Bytes>();
}

}  // namespace

Duration CommandCalls::ask_interval() const {
    return election::UnfencedCommands::ask_interval(driver_.node().member_count());
}

void CommandCalls::on_claim(const election::LeaseClaim& claim) {
    if (!claim.unfenced || claim.one_off)
        return;
    const election::LeaderStatus status = driver_.leader();
    if (status.mode != election::Mode::View || !(status.self || claim.waits))
        return;
    const TimePoint now = loop_.now();
    commands_.on_claim(now, claim.name);
    if (status.self || !status.leader || now < next_question_)
        return;
    next_question_ = now + ask_interval();
    const auto on_reply = [this, leader = *status.leader](const remote::Reply& reply) {
        answered_by_ = leader;
        answer_ = decode_commands(reply.body);
    };
    driver_.submit<remote::Reply>(
        on_reply, &RemoteDriver::call,
        remote::Call{*status.leader, encode_commands(commands_.claimed(now)), ask_interval()});
}

bool CommandCalls::serve(const remote::Incoming& call) {
    if (!call.body.starts_with(commands_prefix))
        return false;
    loop_.post([this, call] {
        const std::vector<Bytes> names =
            commands_.answer(loop_.now(), call.from, decode_commands(call.body), ask_interval());
        driver_.input(loop_.now(), &RemoteDriver::finish, call.ticket, encode_commands(names));
    });
    return true;
}

std::vector<election::StrandedStandby> CommandCalls::stranded(
    const election::LeaderStatus& status) const {
    if (status.self)
        return commands_.stranded(loop_.now());
    std::vector<election::StrandedStandby> own;
    for (const Bytes& name : commands_.claimed(loop_.now()))
        if (status.leader == answered_by_ && std::ranges::contains(answer_, name))
            own.push_back({name, driver_.node().name()});
    return own;
}

}  // namespace muster
