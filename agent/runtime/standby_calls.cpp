#include "agent/runtime/standby_calls.h"

#include <algorithm>

#include "agent/features/remote/driver/remote_driver.h"
#include "agent/platform/format/input.h"

namespace muster {

namespace {

constexpr BytesView progress_question = "hook-progress ";
constexpr Duration progress_timeout = std::chrono::seconds(10);
constexpr Duration progress_unit = std::chrono::milliseconds(1);

// An older agent that responds at all is alive, and is trusted to have run the hook.
hooks::Progress progress_in(const remote::Reply& reply) {
    if (!reply.error.empty()) {
        return reply.error == remote::older_peer_error ? hooks::presumed_progress
                                                       : hooks::Progress();
    }
    const std::size_t space = reply.body.find(' ');
    const auto watching_for = format::parse_uint(reply.body.substr(0, space));
    const auto backlog = format::parse_uint(reply.body.substr(space + 1));
    if (!watching_for || !backlog)
        return hooks::presumed_progress;
    const auto age = [](std::uint64_t count) {
        constexpr std::uint64_t limit = hooks::presumed_progress.watching_for / progress_unit;
        return progress_unit * static_cast<Duration::rep>(std::min(count, limit));
    };
    return {age(*watching_for), age(*backlog)};
}

}  // namespace

void StandbyCalls::ask(const std::string& hook, const Bytes& member,
                       const std::function<void(const hooks::Progress&)>& done) {
    const auto on_reply = [this, done](const remote::Reply& reply) {
        loop_.post([done, progress = progress_in(reply)] { done(progress); });
    };
    loop_.post([this, on_reply,
                call = remote::Call{member, Bytes(progress_question) + hook, progress_timeout}] {
        driver_.submit<remote::Reply>(on_reply, &RemoteDriver::call, call);
    });
}

bool StandbyCalls::serve(const remote::Incoming& call) {
    if (!call.body.starts_with(progress_question))
        return false;
    loop_.post([this, call] {
        const hooks::Progress progress = dispatcher_.progress(
            call.body.substr(progress_question.size()), loop_.now() - started_at_);
        driver_.input(loop_.now(), &RemoteDriver::finish, call.ticket,
                      std::to_string(progress.watching_for / progress_unit) + " " +
                          std::to_string(progress.backlog / progress_unit));
    });
    return true;
}

}  // namespace muster
