// locks::Holder decides what to send and when the lease ends. This file performs its requests, and
// leased_command.h runs the command.
#include "cli/commands/locks/lock_guard.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "agent/features/locks/holder.h"
#include "agent/frontends/api/client/lock_exchange.h"
#include "agent/frontends/api/client/reconnecting_client.h"
#include "agent/platform/format/duration.h"
#include "cli/commands/leased_command.h"
#include "cli/commands/locks/random_id.h"
#include "cli/commands/locks/text.h"
#include "cli/commands/services/errors.h"
#include "swim/base/hex.h"

namespace muster::cli {

namespace {

api::LeaseTerms lock_terms(const LockOptions& options, Duration ttl) {
    return {ttl, options.grace.value_or(api::default_grace(ttl)), api::lease_margin(ttl)};
}

locks::Holder::Options holder_options(const LockOptions& options) {
    constexpr Duration shortest_default_ttl = std::chrono::seconds(10);
    const api::LeaseTerms terms = lock_terms(options, options.ttl.value_or(shortest_default_ttl));
    return {.name = options.name,
            .limit = static_cast<std::uint32_t>(options.limit),
            .ttl_ms = static_cast<std::uint32_t>(options.ttl.value_or(Duration::zero()) /
                                                 std::chrono::milliseconds(1)),
            .wait = !options.no_wait,
            .keep = options.keep,
            // A command starts only if there is time to renew the lease before SIGTERM is due.
            .reserve = terms.grace + terms.margin + locks::retry_interval};
}

class LockGuard final : private Lease {
public:
    // REQUIRES: both arguments outlive the guard.
    LockGuard(const Context& context, const LockOptions& options)
        : context_(context),
          options_(options),
          label_("lock \"" + options.name + "\""),
          link_(context.target(), {}, signals_.descriptor()),
          holder_(holder_options(options), random_lock_id()) {}

    // Returns nullopt once the lock is held or kept. Otherwise it has left the queue.
    std::optional<RunExit> acquire();
    // Returns the command with the lock's variables. REQUIRES: acquire() has succeeded.
    process::SupervisedCommand command() const;
    // Runs the command and releases the lock. REQUIRES: the lock is held, not kept.
    Result<RunExit> supervise();

private:
    using Phase = locks::Holder::Phase;

    // How long --no-wait tries to reach a leader, which covers an election.
    static constexpr auto no_wait_timeout = std::chrono::seconds(10);
    // How long a release is repeated. If none arrives, the next holder waits for the TTL.
    static constexpr auto release_timeout = std::chrono::seconds(3);

    std::optional<RunExit> wait_for_grant();
    std::optional<RunExit> check_progress();
    bool has_timed_out(TimePoint now) const;
    RunExit not_run(ExitStatus status, const std::string& reason) const {
        return {static_cast<int>(status), "not run: " + reason};
    }
    bool has_lease() const { return holder_.lease_end() != TimePoint::min(); }
    bool is_unavailable() const {
        return failure_ || holder_.last_reply().state == locks::State::Unavailable;
    }
    void report_wait();
    std::string wait_reason();
    void send_next(Duration timeout = api::lock_reply_timeout);
    std::optional<RunExit> pause_until_due();
    void update_countdown();
    void release();

    const api::LeaseCountdown& countdown() const override { return *countdown_; }
    TimePoint next_renewal(TimePoint now) const override { return holder_.next_request_at(now); }
    void renew(Duration timeout) override;
    std::string loss_text() override { return label_ + " was lost: " + holder_.loss_cause(); }

    const Context& context_;
    const LockOptions& options_;
    const std::string label_;  // names the lock in messages
    os::Clock clock_;
    TerminationSignals signals_;
    api::ReconnectingClient link_;
    locks::Holder holder_;
    std::optional<api::LeaseCountdown> countdown_;
    std::optional<Error> failure_;  // why the last request got no reply; nullopt if it got one
    const TimePoint started_at_ = clock_.now();
    TimePoint last_progress_ = started_at_;  // when a leader last replied
    std::string reported_;                   // see report_wait()
    bool has_listed_ = false;
};

// Sends the holder's next request, unless its lease has just run out.
void LockGuard::send_next(Duration timeout) {
    const TimePoint now = clock_.now();
    if (holder_.next_request_at(now) == never)
        return;
    locks::Request request = holder_.next_request(now);
    // Do not let the agent delay its reply beyond the end of --wait.
    if (auto* hold = std::get_if<locks::Hold>(&request); hold != nullptr && options_.wait)
        hold->wait = hold->wait && now - started_at_ + locks::request_timeout <= *options_.wait;
    const Deadline deadline = Clock::now() + std::min(timeout, api::lock_reply_timeout);
    const Result<locks::Reply> reply = link_.request(
        [&](Client& client) { return api::exchange_lock(client, request, deadline); }, deadline);
    failure_ = reply ? std::nullopt : std::optional(reply.error());
    if (reply)
        holder_.on_reply(clock_.now(), *reply);
    else
        holder_.on_failure(clock_.now(), reply.error());
    if (!is_unavailable())
        last_progress_ = clock_.now();
}

// Waits until the next request is due. Returns how to exit if a signal arrives.
std::optional<RunExit> LockGuard::pause_until_due() {
    const TimePoint now = clock_.now();
    const Duration left = std::min(holder_.next_request_at(now), now + locks::retry_interval) - now;
    wait_for_input(signals_.descriptor(), Clock::now() + left);
    return take_exit_signal(signals_);
}

// Returns what the last request is waiting for.
std::string LockGuard::wait_reason() {
    const locks::Reply& reply = holder_.last_reply();
    if (is_unavailable())
        return failure_ ? failure_->text : reply.error;
    if (reply.reason == locks::Reason::Grace) {
        const auto left =
            std::chrono::ceil<std::chrono::seconds>(std::chrono::milliseconds(reply.grace_ms));
        return "the new leader is waiting for earlier holders (" +
               format::duration_to_string(left) + " left)";
    }
    if (reply.reason != locks::Reason::Full)
        return "the voters are storing a change";
    // This is brief, because a waiter that stays silent loses its place.
    const auto listing = link_.exchange(commands::locks, {options_.name}, locks::request_timeout);
    const bool is_listed = listing && !listing->reply.locks.empty();
    return contention_text(is_listed ? listing->reply.locks.front() : api::LockInfo{}, reply.place);
}

// Prints one line whenever the kind of wait changes, not for each new holder or each second.
void LockGuard::report_wait() {
    const locks::Reply& reply = holder_.last_reply();
    const std::string kind = failure_                                ? "unreachable"
                             : is_unavailable()                      ? "unavailable"
                             : reply.reason == locks::Reason::Commit ? ""
                                                                     : to_string(reply.reason);
    if (kind.empty() || std::exchange(reported_, kind) == kind)
        return;
    // After an outage, all waiters would list the whole queue at once and overload the new leader.
    const bool is_repeat =
        kind == to_string(locks::Reason::Full) && std::exchange(has_listed_, true);
    context_.warn(
        fmt::format("waiting for {}: {}", label_, is_repeat ? "no slot is free" : wait_reason()));
}

// A slot that is being turned into a kept hold is no longer waited for.
bool LockGuard::has_timed_out(TimePoint now) const {
    if (has_lease())
        return false;
    if (options_.no_wait)
        return failure_ || now - last_progress_ >= no_wait_timeout;
    const bool is_granted = !failure_ && holder_.last_reply().state == locks::State::Held;
    const bool was_probe = !failure_ && holder_.last_reply().state == locks::State::Lost;
    return options_.wait && now - started_at_ >= *options_.wait && !is_granted && !was_probe;
}

// Returns how to exit if the lock cannot be acquired any more, or else nullopt.
std::optional<RunExit> LockGuard::check_progress() {
    const TimePoint now = clock_.now();
    const locks::Reply& reply = holder_.last_reply();
    const Phase phase = holder_.phase(now);
    if (failure_ && is_setup_error(*failure_))
        return not_run(ExitStatus::Error, failure_->text);
    if (phase == Phase::Failed)
        return not_run(ExitStatus::Error, reply.error);
    if (phase == Phase::Lost)
        return RunExit{static_cast<int>(options_.lost_status), "not run because " + loss_text()};
    if (phase == Phase::Full)
        return not_run(ExitStatus::No, label_ + " is busy: " + wait_reason());
    // The cluster's default TTL is known only from a grant.
    if (reply.state == locks::State::Held) {
        const auto fits = validate_lock_terms(options_, std::chrono::milliseconds(reply.ttl_ms));
        if (!fits)
            return not_run(ExitStatus::Error, fits.error().text);
    }
    if (phase != Phase::Acquiring || !has_timed_out(now))
        return std::nullopt;
    const ExitStatus status = failure_ ? ExitStatus::Error : ExitStatus::No;
    if (!options_.wait)
        return not_run(status, wait_reason());
    return not_run(status,
                   fmt::format("timed out after {} waiting for {}: {}",
                               format::duration_to_string(*options_.wait), label_, wait_reason()));
}

std::optional<RunExit> LockGuard::wait_for_grant() {
    for (;;) {
        send_next();
        if (std::optional<RunExit> signalled = take_exit_signal(signals_))
            return signalled;
        if (std::optional<RunExit> failed = check_progress())
            return failed;
        if (const Phase phase = holder_.phase(clock_.now());
            phase == Phase::Held || phase == Phase::Kept) {
            return std::nullopt;
        }
        report_wait();
        if (std::optional<RunExit> signalled = pause_until_due())
            return signalled;
    }
}

std::optional<RunExit> LockGuard::acquire() {
    std::optional<RunExit> failed = wait_for_grant();
    if (!failed)
        return std::nullopt;
    if (holder_.keep_in_doubt() || holder_.phase(clock_.now()) == Phase::Kept) {
        failed->message += (failed->message.empty() ? "not run" : "") +
                           ("; this member may keep a slot of " + label_) +
                           " (repeat the command, or use `muster unlock`)";
    }
    release();
    return failed;
}

process::SupervisedCommand LockGuard::command() const {
    return {options_.command,
            {{"MUSTER_LOCK", options_.name},
             {"MUSTER_LOCK_TOKEN", std::to_string(holder_.token())},
             {"MUSTER_LOCK_SLOT", std::to_string(holder_.slot())},
             {"MUSTER_CLUSTER", hex16(static_cast<std::uint64_t>(holder_.cluster()))}},
            lock_terms(options_, holder_.ttl()).grace,
            options_.children};
}

void LockGuard::update_countdown() {
    const TimePoint now = clock_.now();
    countdown_->renewed(holder_.lease_end() - holder_.ttl(), now, holder_.ttl());
    if (holder_.phase(now) != Phase::Held)
        countdown_->terminate_now(now);
}

// A failed renewal changes nothing. The command runs until the deadlines that are already set, and
// so survives an election or a restart of the agent.
void LockGuard::renew(Duration timeout) {
    send_next(timeout);
    update_countdown();
}

// Only a valid lease is worth repeating the release for. A waiter's entry expires soon anyway.
void LockGuard::release() {
    const TimePoint start = clock_.now();
    const bool repeats = holder_.phase(start) == Phase::Held;
    while (signals_.take() != 0) {  // a pending signal would cancel the request
    }
    holder_.release(start);
    do {
        send_next();
    } while (repeats && holder_.phase(clock_.now()) == Phase::Releasing &&
             clock_.now() - start < release_timeout && !pause_until_due());
}

Result<RunExit> LockGuard::supervise() {
    countdown_.emplace(lock_terms(options_, holder_.ttl()));
    update_countdown();
    const auto lost_status = static_cast<int>(options_.lost_status);
    LeasedCommand leased(
        context_, {program_name(options_.command), "muster lock", "the next holder", lost_status});
    Result<RunExit> result = countdown_->is_terminating(clock_.now())
                                 ? RunExit{lost_status, "not run because " + loss_text()}
                                 : leased.run(command(), *this);
    // A release would tell the leader that the command has stopped.
    if (!leased.has_survivors())
        release();
    return result;
}

}  // namespace

Result<void> validate_lock_terms(const LockOptions& options, Duration ttl) {
    return api::validate_lease_terms(lock_terms(options, ttl), "raise --ttl");
}

ExitStatus run_under_lock(const Context& context, const LockOptions& options) {
    if (const std::optional<RunExit> unusable = check_program(options.command, "not run: "))
        return report_exit(context, *unusable);
    process::SupervisedCommand command;
    {
        // The guard blocks signals, and a command that replaces this process must not inherit that.
        LockGuard guard(context, options);
        if (const std::optional<RunExit> failed = guard.acquire())
            return report_exit(context, *failed);
        if (!options.keep)
            return report_exit(context, guard.supervise());
        command = guard.command();
    }
    return context.fail(process::exec_unsupervised(command));
}

}  // namespace muster::cli
