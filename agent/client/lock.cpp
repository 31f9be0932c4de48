// Implements client::Lock. locks::Holder decides what to send. The caller's thread sends it until
// the lock is granted, and a background thread renews the lease from then on.
#include <sys/random.h>

#include <algorithm>
#include <cerrno>
#include <condition_variable>
#include <mutex>
#include <thread>
#include <utility>

#include "agent/client/session.h"
#include "agent/features/locks/holder.h"
#include "agent/frontends/api/client/lease.h"
#include "agent/frontends/api/client/lock_exchange.h"
#include "agent/platform/os/clock.h"
#include "agent/platform/os/signals.h"
#include "swim/base/hex.h"

namespace muster::client {

namespace {

using Phase = locks::Holder::Phase;

// Short, because a lease or a place in the queue runs out while the agent is away.
constexpr auto lock_backoff = std::chrono::milliseconds(100);
constexpr auto holder_release_timeout = std::chrono::seconds(2);
constexpr auto waiter_release_timeout = std::chrono::milliseconds(500);

locks::Id new_lock_id() {
    locks::Id id = 0;
    while (id == 0)
        if (::getrandom(&id, sizeof id, 0) < 0 && errno != EINTR)
            throw client::Error("cannot get random bytes for a lock's ID");
    return id;
}

// Checks the numbers before they are narrowed. The agent checks the name.
locks::Holder::Options holder_options(const std::string& name, const LockOptions& lock, bool wait) {
    using std::chrono::milliseconds;
    using std::chrono::seconds;
    if (lock.limit == 0 || lock.limit > locks::max_limit)
        throw client::Error("the limit must be 1 to 256, got " + std::to_string(lock.limit));
    if (lock.ttl != seconds::zero() && (lock.ttl < seconds(locks::min_ttl_ms / 1000) ||
                                        lock.ttl > seconds(locks::max_ttl_ms / 1000))) {
        throw client::Error("the TTL must be 2 to 60 seconds, got " +
                            std::to_string(lock.ttl.count()));
    }
    return {.name = name,
            .limit = static_cast<std::uint32_t>(lock.limit),
            .ttl_ms = static_cast<std::uint32_t>(milliseconds(lock.ttl).count()),
            .wait = wait};
}

}  // namespace

struct Lock::Parts {
    Parts(locks::Holder::Options request, const Options& given)
        : options(given),
          connection(given, lock_backoff),
          holder(std::move(request), new_lock_id()) {
        connection.cancel_requests_on_stop();
    }
    ~Parts();

    // Returns false if the deadline passes, or if the lock is full and the holder does not wait.
    bool acquire(api::Deadline deadline);
    void renew_until_lost();
    // Waits until the holder's next request is due, sends it and passes the reply on. Does as much
    // of that as `deadline` allows.
    void step(Session& via, api::Deadline deadline);
    TimePoint usable_until() const { return holder.lease_end() - api::lease_margin(holder.ttl()); }

    // One thread at a time uses these: the caller's, the background thread, and the destructor's.
    const Options options;
    Session connection;
    locks::Holder holder;
    os::Clock clock;

    // Constant after acquire().
    std::uint64_t token = 0;
    std::size_t slot = 0;
    std::string cluster;

    std::mutex mutex;  // guards the next two
    TimePoint expires_at = TimePoint::min();
    std::string trouble;
    std::condition_variable ended;
    std::thread thread;
};

void Lock::Parts::step(Session& via, api::Deadline deadline) {
    const TimePoint now = clock.now();
    if (const TimePoint due = holder.next_request_at(now); due != never && due > now)
        via.sleep(earlier(deadline, deadline_in(due - now)));
    // Each step is short, so that trouble() soon reports an agent that is down.
    api::Client* const agent = via.open(earlier(deadline, deadline_in(locks::retry_interval)));
    const TimePoint sent_at = clock.now();
    if (agent == nullptr && !via.last_error().empty())
        holder.on_failure(sent_at, {via.last_error()});
    if (agent == nullptr || holder.next_request_at(sent_at) == never)
        return;
    const Result<locks::Reply> reply =
        api::exchange_lock(*agent, holder.next_request(sent_at), deadline);
    if (reply) {
        via.record_success();
        holder.on_reply(clock.now(), *reply);
    } else {
        via.record_failure(reply.error());
        holder.on_failure(clock.now(), reply.error());
    }
}

bool Lock::Parts::acquire(api::Deadline deadline) {
    // The agent may delay each reply by request_timeout.
    const auto silence_deadline = [&] {
        const api::Deadline end = deadline_in(options.patience);
        return end ? *end + locks::request_timeout : end;
    };
    for (api::Deadline silent_at = silence_deadline();;) {
        step(connection, earlier(deadline, silence_deadline()));
        const TimePoint now = clock.now();
        const Phase phase = holder.phase(now);
        if (phase == Phase::Held && usable_until() > now)
            return true;
        if (phase == Phase::Failed)
            throw client::Error(holder.last_reply().error);
        if (phase == Phase::Lost)  // no work has begun, so start over
            holder = locks::Holder(holder.options(), new_lock_id());
        if (connection.is_working())
            silent_at = silence_deadline();
        else if (silent_at && api::Clock::now() >= *silent_at)
            throw connection.error();
        if (phase == Phase::Full || (deadline && api::Clock::now() >= *deadline))
            return false;
    }
}

void Lock::Parts::renew_until_lost() {
    while (!connection.stopped()) {
        step(connection, deadline_in(usable_until() - clock.now()));
        // left() reads the clock under this mutex, so a lease that it saw expire is not extended.
        const std::lock_guard guard(mutex);
        const TimePoint now = clock.now();
        if (now < expires_at)
            expires_at = usable_until();
        trouble = now < expires_at ? holder.last_error() : holder.loss_cause();
        if (now >= expires_at) {
            ended.notify_all();
            return;
        }
    }
}

Lock::Parts::~Parts() {
    connection.stop();
    if (thread.joinable())
        thread.join();
    const api::Deadline deadline =
        deadline_in(token != 0 ? Duration(holder_release_timeout) : waiter_release_timeout);
    holder.release(clock.now());
    try {
        // The first connection is stopped, and may be in the middle of a request.
        Session last(options, lock_backoff);
        while (holder.phase(clock.now()) == Phase::Releasing && api::Clock::now() < *deadline)
            step(last, deadline);
    } catch (const std::exception&) {
        return;  // the leader lets the entry expire
    }
}

Lock::Lock(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}
Lock::Lock(Lock&&) noexcept = default;

Lock& Lock::operator=(Lock&& other) noexcept {
    replace_parts(parts_, std::move(other.parts_));
    return *this;
}

Lock::~Lock() {
    replace_parts(parts_);
}

std::optional<Lock> Lock::wait(const std::string& name, const LockOptions& lock, Duration patience,
                               const Options& options) {
    const bool queues = patience > Duration::zero();
    auto parts = std::make_unique<Parts>(holder_options(name, lock, queues), options);
    if (!parts->acquire(deadline_in(queues ? patience : locks::request_timeout)))
        return std::nullopt;
    parts->token = parts->holder.token();
    parts->slot = parts->holder.slot();
    parts->cluster = hex16(static_cast<std::uint64_t>(parts->holder.cluster()));
    parts->expires_at = parts->usable_until();
    parts->thread =
        os::start_thread_without_signals([held = parts.get()] { held->renew_until_lost(); });
    return Lock(std::move(parts));
}

std::uint64_t Lock::token() const {
    return parts_->token;
}

std::size_t Lock::slot() const {
    return parts_->slot;
}

const std::string& Lock::cluster() const {
    return parts_->cluster;
}

Duration Lock::left() const noexcept {
    if (!parts_ || parts_->connection.is_inherited())
        return Duration::zero();
    const std::lock_guard guard(parts_->mutex);
    return std::max(Duration::zero(), parts_->expires_at - os::Clock().now());
}

bool Lock::wait_lost(Duration patience) const {
    if (left() == Duration::zero())
        return true;
    const api::Deadline deadline = deadline_in(patience);
    std::unique_lock guard(parts_->mutex);
    for (;;) {
        const Duration remaining = parts_->expires_at - os::Clock().now();
        if (remaining <= Duration::zero())
            return true;
        if (deadline && api::Clock::now() >= *deadline)
            return false;
        parts_->ended.wait_until(guard, *earlier(deadline, deadline_in(remaining)));
    }
}

std::string Lock::trouble() const {
    if (parts_->connection.is_inherited())
        return "the lock belongs to the parent process";
    const std::lock_guard guard(parts_->mutex);
    if (parts_->trouble.empty() && os::Clock().now() >= parts_->expires_at)
        return "the lease was not renewed in time";
    return parts_->trouble;
}

}  // namespace muster::client
