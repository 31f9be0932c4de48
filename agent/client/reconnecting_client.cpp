#include "agent/client/reconnecting_client.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "agent/api/messages/address.h"

namespace muster::client {

namespace {

using api::Clock;
using api::Deadline;

constexpr auto first_pause = std::chrono::milliseconds(50);
constexpr auto last_pause = std::chrono::seconds(2);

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

Deadline deadline_in(Duration patience) {
    // Treat a century as infinite. Adding a much longer timeout would overflow.
    if (patience >= std::chrono::hours(24 * 365 * 100))
        return std::nullopt;
    return Clock::now() + std::max(patience, Duration::zero());
}

Deadline earlier(Deadline a, Deadline b) {
    return a && b ? std::min(*a, *b) : (a ? a : b);
}

muster::Error silence() {
    return {"the agent does not answer (is it stopped, or very busy?)"};
}

Line::Line(const Options& options)
    : target_{.sockets = sockets(options), .rpc_addr = {}, .rpc_auth = {}},
      patience_(options.patience),
      wake_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
    if (!wake_)
        throw client::Error("cannot make an eventfd (are too many files open?)");
}

// Waits for input on `descriptor` (-1 for none), for the deadline, or for stop().
Line::Woken Line::poll(int descriptor, Deadline deadline) const {
    for (;;) {
        const auto now = Clock::now();
        if (stopped_)
            return Woken::Stopped;
        const auto left =
            deadline ? std::chrono::ceil<std::chrono::milliseconds>(*deadline - now).count() : 1000;
        pollfd fds[] = {{wake_.get(), POLLIN, 0}, {descriptor, POLLIN, 0}};
        if (::poll(fds, 2, static_cast<int>(std::clamp<std::int64_t>(left, 0, 1000))) > 0 &&
            fds[1].revents != 0)
            return Woken::Input;
        if (deadline && now >= *deadline)
            return Woken::Time;
    }
}

api::Client* Line::open(Deadline deadline) {
    while (!greeted_) {
        if (!(client_ ? await_greeting(deadline) : connect(deadline)))
            return nullptr;
    }
    return stopped_ ? nullptr : &*client_;
}

bool Line::connect(Deadline deadline) {
    if (poll(-1, earlier(deadline, next_try_)) == Woken::Stopped || Clock::now() < next_try_)
        return false;
    Result<api::Client> made = api::Client::greet(target_);
    if (made) {
        client_.emplace(*std::move(made));
        greeting_by_ = answers_by();
        return true;
    }
    if (!was_greeted_ && made.error().text.starts_with(api::no_permission))
        throw client::Error(made.error().text);
    broke(made.error());
    return true;
}

bool Line::await_greeting(Deadline deadline) {
    const Woken woken = poll(client_->descriptor(), earlier(deadline, greeting_by_));
    if (woken == Woken::Stopped)
        return false;
    if (woken == Woken::Time) {
        if (!greeting_by_ || Clock::now() < *greeting_by_)
            return false;
        broke(silence());
    } else if (const auto error = client_->greeted()) {
        broke(*error);
    } else if (!client_->extended()) {
        broke({"what answers at " + client_->peer() +
               " is an agent of Serf: it has no rings, leader and history"});
    } else {
        greeted_ = was_greeted_ = true;
    }
    return true;
}

Deadline Line::answers_by() const {
    return deadline_in(patience_);
}

void Line::broke(const muster::Error& error) {
    client_.reset();
    greeted_ = false;
    pause_ = std::clamp<Clock::duration>(2 * pause_, first_pause, last_pause);
    next_try_ = Clock::now() + pause_;
    const std::lock_guard lock(mutex_);
    trouble_ = error.text;
}

void Line::drop() {
    client_.reset();
    greeted_ = false;
}

void Line::works() {
    pause_ = {};
    const std::lock_guard lock(mutex_);
    trouble_.clear();
}

void Line::sleep(Deadline deadline) const {
    poll(client_ ? client_->descriptor() : -1, deadline);
}

bool Line::wait(Deadline deadline) {
    return client_->has_record() || poll(client_->descriptor(), deadline) == Woken::Input;
}

void Line::stop() noexcept {
    stopped_ = true;
    const std::uint64_t one = 1;
    (void)!::write(wake_.get(), &one, sizeof one);  // never read, so it stays readable
}

std::string Line::trouble() const {
    const std::lock_guard lock(mutex_);
    return trouble_;
}

client::Error Line::error() const {
    const std::string known = trouble();
    return client::Error(known.empty() ? silence().text : known);
}

}  // namespace muster::client
