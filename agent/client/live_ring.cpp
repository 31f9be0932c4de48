// Implements client::LiveRing. A background thread watches for ring changes and fetches the ring's
// members after each one.
#include <condition_variable>
#include <mutex>
#include <thread>
#include <utility>

#include "agent/api/messages/ring_messages.h"
#include "agent/client/block_signals.h"
#include "agent/client/reconnecting_client.h"
#include "agent/client/ring_copy.h"

namespace muster::client {

namespace {

// The agent reports every change, but only polling detects an agent that hangs.
constexpr auto looks_apart = std::chrono::seconds(10);
// Used when notifications cannot be relied on. An agent whose history is unreadable sends none. A
// restarted agent has an empty ring until it joins, and reports no change if the ring then equals
// the one from before the restart.
constexpr auto looks_apart_untold = std::chrono::seconds(1);

// A restarted agent does not know the other members yet. Alone, it would own every key.
constexpr auto first_meeting = std::chrono::seconds(3);
// An agent waits at most 10 s for its initial join.
constexpr auto first_join = std::chrono::seconds(11);

}  // namespace

struct LiveRing::Parts {
    Parts(std::string ring, const Options& options)
        : name(std::move(ring)), patience(options.patience), line(options) {}
    ~Parts() {
        line.stop();
        if (thread.joinable())
            thread.join();
    }

    void begin();
    void run();
    void follow(api::Client& agent);
    // Fetches the ring. Returns false if that fails.
    bool look(api::Client& agent);
    void use(RingCopy now);

    const std::string name;
    const Duration patience;
    Line line;
    std::string refusal;  // set if the agent rejected the request or its ring was unusable
    api::Clock::time_point trusted_from{};
    api::Clock::time_point joined_by{};  // an empty ring is ignored until then
    std::mutex mutex;                    // guards `copy`
    std::condition_variable changed;
    RingCopy copy;

    std::thread thread;
};

void LiveRing::Parts::use(RingCopy now) {
    const std::lock_guard lock(mutex);
    copy = std::move(now);
    changed.notify_all();
}

bool LiveRing::Parts::look(api::Client& agent) {
    std::string body;
    encode_body(api::RingExportRequest{.ring = name, .members_only = true}, body);
    const auto reply = agent.call_within(api::Command::RingExport, body, deadline_in(patience));
    if (!reply) {
        line.broke(reply.error());
        return false;
    }
    Result<api::ReadRingExport> told =
        reply->error.empty() ? api::read_ring_export(reply->body)
                             : Result<api::ReadRingExport>(muster::Error{reply->error});
    Result<RingCopy> made = told ? copy_ring(*told, copy) : Result<RingCopy>(told.error());
    if (!made) {
        refusal = made.error().text;
        line.broke(made.error());
        return false;
    }
    line.works();
    const bool is_bare = copy && !copy->ring->set().members().empty() && told->members.empty();
    if (api::Clock::now() < trusted_from || (is_bare && api::Clock::now() < joined_by))
        return true;
    if (!copy || copy->fingerprint != (*made)->fingerprint || copy->replicas != (*made)->replicas)
        use(*std::move(made));
    return true;
}

void LiveRing::Parts::begin() {
    const api::Deadline deadline = deadline_in(patience);
    while (!copy) {
        api::Client* const agent = line.open(deadline);
        if (agent == nullptr)
            throw line.error();
        if (!look(*agent) && !refusal.empty())
            throw client::Error(refusal);
    }
    thread = quiet_thread([this] { run(); });
}

void LiveRing::Parts::run() {
    while (api::Client* const agent = line.open(std::nullopt)) {
        follow(*agent);
        trusted_from = api::Clock::time_point::max();  // the agent may have restarted
    }
}

void LiveRing::Parts::follow(api::Client& agent) {
    const Result<api::ReadWatch> watch = agent.watch({.on = "ring-changed"});
    if (!watch && !agent.refused_watch())
        return line.broke(watch.error());
    if (trusted_from == api::Clock::time_point::max()) {
        trusted_from = api::Clock::now() + first_meeting;
        joined_by = api::Clock::now() + first_join;
    }
    // refresh() picks up changes from before the watch started. The watch reports later ones.
    while (look(agent)) {
        const bool met = api::Clock::now() >= trusted_from;
        const bool tells = watch && !copy->ring->set().members().empty();
        const Duration apart = tells ? Duration(looks_apart) : Duration(looks_apart_untold);
        line.wait(met ? deadline_in(apart) : api::Deadline(trusted_from));
        while (!line.stopped() && agent.has_record()) {
            const auto record = agent.next_record(api::Clock::now() + rest_patience);
            if (!record)
                return line.broke(record.error());
        }
        if (line.stopped())
            return;
    }
}

LiveRing::LiveRing(std::string name, const Options& options)
    : parts_(std::make_unique<Parts>(std::move(name), options)) {
    parts_->begin();
}

LiveRing::LiveRing(LiveRing&&) noexcept = default;
LiveRing& LiveRing::operator=(LiveRing&&) noexcept = default;
LiveRing::~LiveRing() = default;

Ring LiveRing::now() const {
    const std::lock_guard lock(parts_->mutex);
    return Ring(parts_->copy);
}

std::optional<Ring> LiveRing::changed(const Ring& seen, Duration patience) const {
    const api::Deadline deadline = deadline_in(patience);
    std::unique_lock lock(parts_->mutex);
    const auto is_other = [&] { return parts_->copy->fingerprint != seen.fingerprint(); };
    if (!deadline)
        parts_->changed.wait(lock, is_other);
    else if (!parts_->changed.wait_until(lock, *deadline, is_other))
        return std::nullopt;
    return Ring(parts_->copy);
}

std::string LiveRing::trouble() const {
    return parts_->line.trouble();
}

}  // namespace muster::client
