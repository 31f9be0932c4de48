// Implements client::LiveRing. A background thread watches for ring changes and fetches the ring's
// members after each one.
#include <condition_variable>
#include <mutex>
#include <thread>
#include <utility>

#include "agent/client/ring_copy.h"
#include "agent/client/session.h"
#include "agent/platform/os/signals.h"
#include "swim/base/startup.h"

namespace muster::client {

namespace {

// The agent reports every change, but only polling detects an agent that hangs.
constexpr auto poll_interval = std::chrono::seconds(10);
// Used when notifications cannot be relied on. An agent whose history is unreadable sends none. A
// restarted agent has an empty ring until it joins, and reports no change if the ring then equals
// the one from before the restart.
constexpr auto fast_poll_interval = std::chrono::seconds(1);

// A restarted agent does not know the other members yet. Alone, it would own every key.
constexpr auto restart_grace = std::chrono::seconds(3);
// Without its agent, this host soon fails and the others take its keys. A restart is quicker.
constexpr auto max_absence = std::chrono::seconds(5);
// Short enough to find an agent that returns within that time.
constexpr auto max_backoff = std::chrono::milliseconds(250);

}  // namespace

struct LiveRing::Parts {
    Parts(std::string ring, const Options& options)
        : name(std::move(ring)), timeout(options.patience), connection(options, max_backoff) {}
    ~Parts() {
        connection.stop();
        if (thread.joinable())
            thread.join();
    }

    void begin();
    void run();
    void follow(api::Client& agent);
    // Fetches the ring. Returns false if that fails.
    bool refresh(api::Client& agent);
    void publish(RingCopy now);

    const std::string name;
    const Duration timeout;
    Session connection;
    std::string rejection;  // set if the agent rejected the request or its ring was unusable
    api::Clock::time_point trusted_from{};
    api::Clock::time_point joined_by{};  // an empty ring is ignored until then
    api::Clock::time_point
        awaited_since{};         // when the last request was sent, or the last wait ended
    api::Deadline own_keys_end;  // set from a failure until the agent's ring is trusted again
    std::mutex mutex;            // guards `copy`
    std::condition_variable changed;
    RingCopy copy;

    std::thread thread;
};

void LiveRing::Parts::publish(RingCopy now) {
    const std::lock_guard lock(mutex);
    copy = std::move(now);
    changed.notify_all();
}

bool LiveRing::Parts::refresh(api::Client& agent) {
    awaited_since = api::Clock::now();
    const auto exported =
        agent.exchange(api::commands::ring_export, {.ring = name, .members_only = true},
                       {.deadline = deadline_in(timeout)});
    if (!exported) {
        connection.record_failure(exported.error());
        return false;
    }
    Result<RingCopy> built = exported->error ? *exported->error : copy_ring(exported->reply, copy);
    if (!built) {
        rejection = built.error().text;
        connection.record_failure(built.error());
        return false;
    }
    connection.record_success();
    const bool became_empty =
        copy && !copy->ring->set().members().empty() && exported->reply.members.empty();
    if (api::Clock::now() < trusted_from)
        return true;
    own_keys_end.reset();
    if (became_empty && api::Clock::now() < joined_by)
        return true;
    if (!copy || copy->fingerprint != (*built)->fingerprint || copy->replicas != (*built)->replicas)
        publish(*std::move(built));
    return true;
}

void LiveRing::Parts::begin() {
    const api::Deadline deadline = deadline_in(timeout);
    while (!copy) {
        api::Client* const agent = connection.open(deadline);
        if (agent == nullptr)
            throw connection.error();
        if (!refresh(*agent) && !rejection.empty())
            throw client::Error(rejection);
    }
    thread = os::start_thread_without_signals([this] { run(); });
}

void LiveRing::Parts::run() {
    while (!connection.stopped()) {
        if (own_keys_end && api::Clock::now() >= *own_keys_end) {
            own_keys_end.reset();
            if (Result<RingCopy> others = without_self(copy))
                publish(*std::move(others));
        }
        if (api::Client* const agent = connection.open(own_keys_end)) {
            follow(*agent);
            trusted_from = api::Clock::time_point::max();  // the agent may have restarted
            own_keys_end = earlier(own_keys_end, awaited_since + max_absence);
        }
    }
}

void LiveRing::Parts::follow(api::Client& agent) {
    awaited_since = api::Clock::now();
    const Result<api::WatchReply> watch = agent.watch({.on = "ring-changed"});
    if (!watch && !agent.watch_rejected())
        return connection.record_failure(watch.error());
    if (trusted_from == api::Clock::time_point::max()) {
        trusted_from = api::Clock::now() + restart_grace;
        joined_by = api::Clock::now() + client_startup_wait;
    }
    // refresh() picks up changes from before the watch started. The watch reports later ones.
    while (refresh(agent)) {
        const bool trusted = api::Clock::now() >= trusted_from;
        const bool notifies = watch && !copy->ring->set().members().empty();
        const Duration interval = notifies ? Duration(poll_interval) : Duration(fast_poll_interval);
        connection.wait(trusted ? deadline_in(interval) : api::Deadline(trusted_from));
        awaited_since = api::Clock::now();
        while (!connection.stopped() && agent.has_record()) {
            const auto record = agent.next_record(api::Clock::now() + api::partial_record_timeout);
            if (!record)
                return connection.record_failure(record.error());
        }
        if (connection.stopped())
            return;
    }
}

LiveRing::LiveRing(std::string name, const Options& options)
    : parts_(std::make_unique<Parts>(std::move(name), options)) {
    parts_->begin();
}

LiveRing::LiveRing(LiveRing&&) noexcept = default;

LiveRing& LiveRing::operator=(LiveRing&& other) noexcept {
    replace_parts(parts_, std::move(other.parts_));
    return *this;
}

LiveRing::~LiveRing() {
    replace_parts(parts_);
}

Ring LiveRing::now() const {
    const std::lock_guard lock(parts_->mutex);
    return Ring(parts_->copy);
}

std::optional<Ring> LiveRing::changed(const Ring& seen, Duration patience) const {
    const api::Deadline deadline = deadline_in(patience);
    std::unique_lock lock(parts_->mutex);
    const auto has_changed = [&] { return parts_->copy->fingerprint != seen.fingerprint(); };
    if (!deadline)
        parts_->changed.wait(lock, has_changed);
    else if (!parts_->changed.wait_until(lock, *deadline, has_changed))
        return std::nullopt;
    return Ring(parts_->copy);
}

std::string LiveRing::trouble() const {
    return parts_->connection.last_error();
}

}  // namespace muster::client
