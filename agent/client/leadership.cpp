// Implements client::Leadership. A background thread renews the lease, timed by api::Countdown.
#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>
#include <utility>

#include "agent/api/client/lease.h"
#include "agent/api/messages/messages_leader.h"
#include "agent/api/messages/reply_reader_leader.h"
#include "agent/client/block_signals.h"
#include "agent/client/reconnecting_client.h"
#include "agent/os/clock.h"

namespace muster::client {

namespace {

constexpr auto wait_between = std::chrono::milliseconds(100);
// Minimum time to wait for the agent, so that wait() with a zero timeout can still check whether
// this host leads now.
constexpr auto least_patience = std::chrono::seconds(1);

Duration from_ms(std::uint64_t ms) {
    return std::chrono::milliseconds(static_cast<std::int64_t>(ms));
}

}  // namespace

struct Leadership::Parts {
    Parts(std::string held, const Options& options)
        : name(std::move(held)), patience(options.patience), line(options) {}
    ~Parts();

    // Tries once to acquire leadership. Throws on errors that retrying cannot fix.
    bool acquire(api::Client& from, api::Deadline answers_by);
    void run();
    void renew();
    struct Held {
        std::string error;
        api::ReadLed reply;
        TimePoint asked;
    };
    // Sends one LeaderHold request. An error means that the connection is unusable.
    Result<Held> hold(api::Client& from, bool wants, api::Deadline deadline);

    const std::string name;
    const Duration patience;
    Line line;
    api::Client* agent = nullptr;  // the connection that holds the lease; null once lost
    std::optional<api::Countdown> countdown;
    std::uint64_t term = 0;
    std::string cluster;
    std::atomic<TimePoint> ends = TimePoint::min();

    std::mutex mutex;  // for waiting on `ended`
    std::condition_variable ended;
    std::thread thread;
};

// The lease is counted from before the request, because the reply may have waited in the socket.
Result<Leadership::Parts::Held> Leadership::Parts::hold(api::Client& from, bool wants,
                                                        api::Deadline deadline) {
    std::string body;
    encode_body(api::HoldRequest{.name = name, .wants = wants}, body);
    const TimePoint asked = net::Clock().now();
    const auto reply = from.call_within(api::Command::LeaderHold, body, deadline);
    if (!reply)
        return reply.error();
    Result<api::ReadLed> led = api::read_led(reply->body);
    if (!led)
        return led.error();
    return Held{reply->error, *std::move(led), asked};
}

bool Leadership::Parts::acquire(api::Client& from, api::Deadline answers_by) {
    const Result<Held> held =
        hold(from, /*wants=*/true, earlier(answers_by, deadline_in(patience)));
    if (!held) {
        line.broke(held.error());
        return false;
    }
    line.works();
    const api::ReadLed& reply = held->reply;
    if (!held->error.empty() && !reply.not_leader && !reply.gives_up && !reply.held)
        throw client::Error(held->error);
    if (!held->error.empty())
        return false;
    agent = &from;
    term = reply.term;
    cluster = reply.cluster;
    const Duration lease = from_ms(reply.full_ms);
    countdown.emplace(api::LeaseTerms{lease, Duration::zero(), api::lease_margin(lease)});
    countdown->renewed(held->asked, net::Clock().now(), from_ms(reply.lease_ms));
    ends = countdown->kill_at();
    return true;
}

void Leadership::Parts::renew() {
    const TimePoint now = net::Clock().now();
    const Result<Held> held =
        hold(*agent, /*wants=*/false, deadline_in(countdown->kill_at() - now));
    const TimePoint then = net::Clock().now();
    if (!held) {
        line.broke(held.error());
        agent = nullptr;  // a new connection would be a different holder, so let the lease expire
    } else if (!held->error.empty() || held->reply.term != term) {
        countdown->end(then);
    } else {
        countdown->renewed(held->asked, then, from_ms(held->reply.lease_ms));
    }
    ends = countdown->kill_at();
}

void Leadership::Parts::run() {
    while (!line.stopped()) {
        const TimePoint now = net::Clock().now();
        if (countdown->ending(now))
            break;
        const TimePoint next = agent != nullptr ? countdown->ask_at(now) : countdown->kill_at();
        line.sleep(deadline_in(next - now));
        if (agent != nullptr && !line.stopped() && !countdown->ending(net::Clock().now()))
            renew();
    }
    const std::lock_guard lock(mutex);
    ended.notify_all();
}

Leadership::Parts::~Parts() {
    line.stop();
    if (thread.joinable())
        thread.join();
    if (agent == nullptr)
        return;
    std::string body;
    encode_body(api::ReleaseRequest{.name = name, .resign = true}, body);
    (void)agent->call_within(api::Command::LeaderRelease, body, deadline_in(patience));
}

Leadership::Leadership(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}
Leadership::Leadership(Leadership&&) noexcept = default;
Leadership& Leadership::operator=(Leadership&&) noexcept = default;
Leadership::~Leadership() = default;

std::optional<Leadership> Leadership::wait(const std::string& name, Duration patience,
                                           const Options& options) {
    auto parts = std::make_unique<Parts>(name, options);
    const api::Deadline last = deadline_in(patience);
    const api::Deadline answers_by = deadline_in(std::max<Duration>(patience, least_patience));
    for (api::Deadline silence = deadline_in(options.patience);;) {
        api::Client* const agent = parts->line.open(earlier(answers_by, silence));
        if (agent == nullptr && silence && api::Clock::now() >= *silence)
            throw parts->line.error();
        if (agent != nullptr && parts->acquire(*agent, answers_by))
            break;
        if (parts->line.trouble().empty())
            silence = deadline_in(options.patience);
        if (last && api::Clock::now() >= *last)
            return std::nullopt;
        parts->line.sleep(earlier(last, api::Clock::now() + wait_between));
    }
    parts->thread = quiet_thread([held = parts.get()] { held->run(); });
    return Leadership(std::move(parts));
}

std::uint64_t Leadership::term() const {
    return parts_->term;
}

const std::string& Leadership::cluster() const {
    return parts_->cluster;
}

Duration Leadership::left() const noexcept {
    return std::max(Duration::zero(), parts_->ends.load() - net::Clock().now());
}

bool Leadership::wait_lost(Duration patience) const {
    const api::Deadline deadline = deadline_in(patience);
    std::unique_lock lock(parts_->mutex);
    for (;;) {
        const Duration most = left();
        if (most == Duration::zero())
            return true;
        if (deadline && api::Clock::now() >= *deadline)
            return false;
        parts_->ended.wait_until(lock, *earlier(deadline, deadline_in(most)));
    }
}

}  // namespace muster::client
