#include "agent/runtime/standby_calls.h"

#include "agent/features/hooks/driver/node_conditions.h"
#include "agent/features/remote/driver/remote_driver.h"

namespace muster {

void StandbyCalls::ask(const hooks::Question& question) {
    const auto done = [this, question](const remote::Reply& reply) {
        loop_.post([this, question, body = hooks::answer_in(reply)] {
            dispatcher_.on_reply(question, body);
            on_reply_();
        });
    };
    loop_.post([this, done, call = remote::Call{question.member, question.body, question.timeout}] {
        driver_.submit<remote::Reply>(done, &RemoteDriver::call, call);
    });
}

void StandbyCalls::look_up_leader() {
    const auto done = [this](const election::Reply&) {
        loop_.post([this] {
            dispatcher_.tick(loop_.now());
            on_reply_();
        });
    };
    loop_.post([this, done] {
        driver_.submit<election::Reply>(done, &Node::leader_request, election::QueryLeader{});
    });
}

bool StandbyCalls::serve(const remote::Incoming& call) {
    if (!hooks::is_hook_question(call.body))
        return false;
    loop_.post([this, call] {
        Bytes answer = dispatcher_.answer(call.from, call.body, uptime());
        driver_.input(loop_.now(), &RemoteDriver::finish, call.ticket, std::move(answer));
    });
    return true;
}

}  // namespace muster
