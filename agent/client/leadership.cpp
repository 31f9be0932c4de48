// Implements client::Leadership. A background thread renews the lease, timed by
// api::LeaseCountdown.
#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>
#include <utility>

#include "agent/client/session.h"
#include "agent/frontends/api/client/lease.h"
#include "agent/frontends/api/protocol/leader.h"
#include "agent/platform/os/clock.h"
#include "agent/platform/os/signals.h"

namespace muster::client {

namespace {

constexpr auto retry_interval = std::chrono::milliseconds(100);
// Minimum time to wait for the agent, so that wait() with a zero timeout can still check whether
// this host leads now.
constexpr auto min_timeout = std::chrono::seconds(1);

Duration from_ms(std::uint64_t ms) {
    return std::chrono::milliseconds(static_cast<std::int64_t>(ms));
}

}  // namespace

struct Leadership::Parts {
    Parts(std::string held, const Options& options)
        : name(std::move(held)), timeout(options.patience), connection(options) {}
    ~Parts();

    // Tries once to acquire leadership. Throws on errors that retrying cannot fix.
    bool acquire(api::Client& from, api::Deadline response_deadline);
    void run();
    void renew();

    const std::string name;
    const Duration timeout;
    Session connection;
    api::Client* agent = nullptr;  // the connection that holds the lease; null once lost
    std::optional<api::LeaseCountdown> countdown;
    std::uint64_t term = 0;
    std::string cluster;
    std::atomic<TimePoint> expires_at = TimePoint::min();

    std::mutex mutex;  // for waiting on `ended`
    std::condition_variable ended;
    std::thread thread;
};

bool Leadership::Parts::acquire(api::Client& from, api::Deadline response_deadline) {
    // The lease is counted from before the request, because the reply may have waited in the
    // socket.
    const TimePoint sent_at = os::Clock().now();
    const auto held = from.exchange(api::commands::leader_hold, {.name = name, .wants = true},
                                    {.deadline = earlier(response_deadline, deadline_in(timeout))});
    if (!held) {
        connection.record_failure(held.error());
        return false;
    }
    connection.record_success();
    const api::ElectionReply& reply = held->reply;
    if (held->error && !reply.not_leader && !reply.gives_up && !reply.held)
        throw client::Error(held->error->text);
    if (held->error)
        return false;
    agent = &from;
    term = reply.term;
    cluster = reply.cluster;
    const Duration lease = from_ms(reply.full_ms);
    countdown.emplace(api::LeaseTerms{lease, Duration::zero(), api::lease_margin(lease)});
    countdown->renewed(sent_at, os::Clock().now(), from_ms(reply.lease_ms));
    expires_at = countdown->kill_at();
    return true;
}

void Leadership::Parts::renew() {
    const TimePoint sent_at = os::Clock().now();
    const auto held = agent->exchange(api::commands::leader_hold, {.name = name},
                                      {.deadline = deadline_in(countdown->kill_at() - sent_at)});
    const TimePoint then = os::Clock().now();
    if (!held) {
        connection.record_failure(held.error());
        agent = nullptr;  // a new connection would be a different holder, so let the lease expire
    } else if (held->error || held->reply.term != term) {
        countdown->terminate_now(then);
    } else {
        countdown->renewed(sent_at, then, from_ms(held->reply.lease_ms));
    }
    expires_at = countdown->kill_at();
}

void Leadership::Parts::run() {
    while (!connection.stopped()) {
        const TimePoint now = os::Clock().now();
        if (countdown->is_terminating(now))
            break;
        const TimePoint next =
            agent != nullptr ? countdown->next_poll_at(now) : countdown->kill_at();
        connection.sleep(deadline_in(next - now));
        if (agent != nullptr && !connection.stopped() &&
            !countdown->is_terminating(os::Clock().now())) {
            renew();
        }
    }
    const std::lock_guard lock(mutex);
    ended.notify_all();
}

Leadership::Parts::~Parts() {
    connection.stop();
    if (thread.joinable())
        thread.join();
    if (agent != nullptr) {
        (void)agent->call(api::commands::leader_release, {.name = name, .resign = true},
                          {.deadline = deadline_in(timeout)});
    }
}

Leadership::Leadership(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}
Leadership::Leadership(Leadership&&) noexcept = default;

Leadership& Leadership::operator=(Leadership&& other) noexcept {
    replace_parts(parts_, std::move(other.parts_));
    return *this;
}

Leadership::~Leadership() {
    replace_parts(parts_);
}

std::optional<Leadership> Leadership::wait(const std::string& name, Duration patience,
                                           const Options& options) {
    auto parts = std::make_unique<Parts>(name, options);
    const api::Deadline deadline = deadline_in(patience);
    const api::Deadline response_deadline = deadline_in(std::max<Duration>(patience, min_timeout));
    for (api::Deadline connect_deadline = deadline_in(options.patience);;) {
        api::Client* const agent =
            parts->connection.open(earlier(response_deadline, connect_deadline));
        if (agent == nullptr && connect_deadline && api::Clock::now() >= *connect_deadline)
            throw parts->connection.error();
        if (agent != nullptr && parts->acquire(*agent, response_deadline))
            break;
        if (parts->connection.last_error().empty())
            connect_deadline = deadline_in(options.patience);
        if (deadline && api::Clock::now() >= *deadline)
            return std::nullopt;
        parts->connection.sleep(earlier(deadline, api::Clock::now() + retry_interval));
    }
    parts->thread = os::start_thread_without_signals([held = parts.get()] { held->run(); });
    return Leadership(std::move(parts));
}

std::uint64_t Leadership::term() const {
    return parts_->term;
}

const std::string& Leadership::cluster() const {
    return parts_->cluster;
}

Duration Leadership::left() const noexcept {
    if (!parts_ || parts_->connection.is_inherited())
        return Duration::zero();
    return std::max(Duration::zero(), parts_->expires_at.load() - os::Clock().now());
}

bool Leadership::wait_lost(Duration patience) const {
    if (left() == Duration::zero())
        return true;
    const api::Deadline deadline = deadline_in(patience);
    std::unique_lock lock(parts_->mutex);
    for (;;) {
        const Duration remaining = left();
        if (remaining == Duration::zero())
            return true;
        if (deadline && api::Clock::now() >= *deadline)
            return false;
        parts_->ended.wait_until(lock, *earlier(deadline, deadline_in(remaining)));
    }
}

}  // namespace muster::client
