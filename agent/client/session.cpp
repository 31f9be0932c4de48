#include "agent/client/session.h"

#include <sys/eventfd.h>

#include <algorithm>
#include <cstdlib>

#include "agent/frontends/api/protocol/socket_path.h"

namespace muster::client {

namespace {

using api::Clock;
using api::Deadline;

constexpr auto min_backoff = std::chrono::milliseconds(50);

std::vector<std::string> sockets(const Options& options) {
    if (!options.socket.empty())
        return {options.socket};
    // NOLINTBEGIN(concurrency-mt-unsafe): a threaded program must not modify its environment
    return api::sockets_to_try({.muster_api = std::getenv("MUSTER_API"),
                                .xdg_runtime_dir = std::getenv("XDG_RUNTIME_DIR"),
                                .is_root = ::geteuid() == 0});
    // NOLINTEND(concurrency-mt-unsafe)
}

}  // namespace

Deadline deadline_in(Duration timeout) {
    // Treat a century as infinite. Adding a much longer timeout would overflow.
    if (timeout >= std::chrono::hours(24 * 365 * 100))
        return std::nullopt;
    return Clock::now() + std::max(timeout, Duration::zero());
}

Deadline earlier(Deadline a, Deadline b) {
    return a && b ? std::min(*a, *b) : (a ? a : b);
}

muster::Error timeout_error() {
    return {"the agent does not answer (is it stopped, or very busy?)", ErrorCode::AgentSilent};
}

std::chrono::system_clock::time_point to_time_point(std::int64_t wall_ns) {
    using std::chrono::system_clock;
    return system_clock::time_point(
        std::chrono::duration_cast<system_clock::duration>(std::chrono::nanoseconds(wall_ns)));
}

Session::Session(const Options& options, Duration max_backoff)
    : ReconnectingClient({.sockets = sockets(options), .rpc_addr = {}, .rpc_auth = {}},
                         {min_backoff, max_backoff}),
      timeout_(options.patience),
      wake_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
    if (!wake_)
        throw client::Error("cannot create an eventfd (are too many files open?)");
}

api::Client* Session::open(Deadline deadline) {
    while (connected() == nullptr)
        if (!(is_connected() ? await_handshake(deadline) : start_handshake(deadline)))
            return nullptr;
    return stopped_ ? nullptr : connected();
}

bool Session::start_handshake(Deadline deadline) {
    sleep(earlier(deadline, retry_at()));
    if (stopped_ || Clock::now() < retry_at())
        return false;
    ready_ = false;
    const Result<void> result = adopt(api::Client::start_handshake(target()));
    handshake_deadline_ = response_deadline();
    if (result)
        return true;
    if (!ever_connected_ && result.error().code == ErrorCode::SocketForbidden)
        throw client::Error(result.error().text);
    const std::lock_guard lock(mutex_);
    last_error_ = result.error().text;
    return true;
}

bool Session::await_handshake(Deadline deadline) {
    api::Client* const agent = ReconnectingClient::connected();
    if (!sleep(earlier(deadline, handshake_deadline_))) {
        if (stopped_ || !handshake_deadline_ || Clock::now() < *handshake_deadline_)
            return false;
        record_failure(timeout_error());
    } else if (auto result = agent->finish_handshake(); !result) {
        record_failure(result.error());
    } else if (!agent->extended()) {
        record_failure({"the agent at " + agent->peer() +
                        " is a Serf agent, but this library requires musterd"});
    } else {
        ready_ = ever_connected_ = true;
    }
    return true;
}

bool Session::is_temporary(const muster::Error& failure, bool from_agent) {
    // The reply to an unknown command has no body to decode, so it looks like a local failure.
    if (!from_agent) {
        return failure.code != ErrorCode::UnknownCommand &&
               failure.code != ErrorCode::RequestTooLarge;
    }
    // The process that is attached to an instance may be a predecessor that is about to exit.
    return failure.code == ErrorCode::NotJoined || failure.code == ErrorCode::AlreadyAttached ||
           failure.code == ErrorCode::NoLeader;
}

Deadline Session::response_deadline() const {
    return deadline_in(timeout_);
}

void Session::record_failure(const muster::Error& error) {
    back_off();
    const std::lock_guard lock(mutex_);
    last_error_ = error.text;
}

void Session::record_success() {
    reset_backoff();
    const std::lock_guard lock(mutex_);
    last_error_.clear();
}

bool Session::sleep(Deadline deadline) {
    const int descriptor = is_connected() ? ReconnectingClient::connected()->descriptor() : -1;
    return api::wait_for_input(descriptor, deadline, wake_.get());
}

void Session::stop() noexcept {
    stopped_ = true;
    const std::uint64_t one = 1;
    (void)!::write(wake_.get(), &one, sizeof one);  // never read, so it stays readable
}

std::string Session::last_error() const {
    const std::lock_guard lock(mutex_);
    return last_error_;
}

client::Error Session::error() const {
    const std::string message = last_error();
    return client::Error(message.empty() ? timeout_error().text : message);
}

}  // namespace muster::client
