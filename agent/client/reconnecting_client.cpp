#include "agent/client/reconnecting_client.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "agent/api/protocol/socket_path.h"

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

ReconnectingClient::ReconnectingClient(const Options& options, Duration max_backoff)
    : target_{.sockets = sockets(options), .rpc_addr = {}, .rpc_auth = {}},
      timeout_(options.patience),
      max_backoff_(max_backoff),
      wake_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
    if (!wake_)
        throw client::Error("cannot create an eventfd (are too many files open?)");
}

// Waits for input on `descriptor` (-1 for none), for the deadline, or for stop().
ReconnectingClient::WakeReason ReconnectingClient::poll(int descriptor, Deadline deadline) const {
    for (;;) {
        const auto now = Clock::now();
        if (stopped_)
            return WakeReason::Stopped;
        const auto left =
            deadline ? std::chrono::ceil<std::chrono::milliseconds>(*deadline - now).count() : 1000;
        pollfd fds[] = {{wake_.get(), POLLIN, 0}, {descriptor, POLLIN, 0}};
        if (::poll(fds, 2, static_cast<int>(std::clamp<std::int64_t>(left, 0, 1000))) > 0 &&
            fds[1].revents != 0) {
            return WakeReason::Input;
        }
        if (deadline && now >= *deadline)
            return WakeReason::Timeout;
    }
}

api::Client* ReconnectingClient::open(Deadline deadline) {
    while (!ready_)
        if (!(client_ ? await_handshake(deadline) : connect(deadline)))
            return nullptr;
    return stopped_ ? nullptr : &*client_;
}

bool ReconnectingClient::connect(Deadline deadline) {
    if (poll(-1, earlier(deadline, next_try_)) == WakeReason::Stopped || Clock::now() < next_try_)
        return false;
    Result<api::Client> connected = api::Client::start_handshake(target_);
    if (connected) {
        client_.emplace(*std::move(connected));
        handshake_deadline_ = response_deadline();
        return true;
    }
    if (!ever_connected_ && connected.error().code == ErrorCode::SocketForbidden)
        throw client::Error(connected.error().text);
    record_failure(connected.error());
    return true;
}

bool ReconnectingClient::await_handshake(Deadline deadline) {
    const WakeReason reason = poll(client_->descriptor(), earlier(deadline, handshake_deadline_));
    if (reason == WakeReason::Stopped)
        return false;
    if (reason == WakeReason::Timeout) {
        if (!handshake_deadline_ || Clock::now() < *handshake_deadline_)
            return false;
        record_failure(timeout_error());
    } else if (auto result = client_->finish_handshake(); !result) {
        record_failure(result.error());
    } else if (!client_->extended()) {
        record_failure({"the agent at " + client_->peer() +
                        " is a Serf agent, but this library requires musterd"});
    } else {
        ready_ = ever_connected_ = true;
    }
    return true;
}

bool ReconnectingClient::is_temporary(const muster::Error& failure, bool from_agent) {
    if (!from_agent)
        return failure.code != ErrorCode::UnknownCommand;  // that reply has no body to decode
    // The process that is attached to an instance may be a predecessor that is about to exit.
    return failure.code == ErrorCode::NotJoined || failure.code == ErrorCode::AlreadyAttached ||
           failure.code == ErrorCode::NoLeader;
}

Deadline ReconnectingClient::response_deadline() const {
    return deadline_in(timeout_);
}

void ReconnectingClient::record_failure(const muster::Error& error) {
    client_.reset();
    ready_ = false;
    backoff_ = std::clamp<Clock::duration>(2 * backoff_, min_backoff, max_backoff_);
    next_try_ = Clock::now() + backoff_;
    const std::lock_guard lock(mutex_);
    last_error_ = error.text;
}

void ReconnectingClient::disconnect() {
    client_.reset();
    ready_ = false;
}

void ReconnectingClient::record_success() {
    backoff_ = {};
    const std::lock_guard lock(mutex_);
    last_error_.clear();
}

void ReconnectingClient::sleep(Deadline deadline) const {
    poll(client_ ? client_->descriptor() : -1, deadline);
}

bool ReconnectingClient::wait(Deadline deadline) {
    return client_->has_record() || poll(client_->descriptor(), deadline) == WakeReason::Input;
}

void ReconnectingClient::stop() noexcept {
    stopped_ = true;
    const std::uint64_t one = 1;
    (void)!::write(wake_.get(), &one, sizeof one);  // never read, so it stays readable
}

std::string ReconnectingClient::last_error() const {
    const std::lock_guard lock(mutex_);
    return last_error_;
}

client::Error ReconnectingClient::error() const {
    const std::string message = last_error();
    return client::Error(message.empty() ? timeout_error().text : message);
}

}  // namespace muster::client
