#include "agent/runtime/shutdown.h"

#include <string>
#include <utility>

namespace muster {

namespace {

// Added to the time that the node needs, before a leave is cut short.
constexpr Duration leave_grace = std::chrono::seconds(2);
// Added on top for a voter that asks to be replaced.
constexpr Duration for_good_grace = std::chrono::seconds(5);
// How long the last events may take to reach the journal, the watches and the other members.
constexpr Duration events_grace = std::chrono::seconds(2);
constexpr Duration events_poll_interval = std::chrono::milliseconds(5);

}  // namespace

Shutdown::Shutdown(EventLoop& loop, NodeDriver& driver, hooks::Dispatcher& hooks,
                   const journal::Journal& journal, Log& log, const cluster::Config& timing,
                   std::function<void()> on_exit)
    : loop_(loop),
      driver_(driver),
      hooks_(hooks),
      journal_(journal),
      log_(log),
      broadcast_time_(2 * timing.broadcast_timeout + timing.leave_propagate_delay),
      on_exit_(std::move(on_exit)) {}

Duration Shutdown::lease() const {
    return std::chrono::milliseconds(driver_.leader().lease_ms);
}

Duration Shutdown::longest_leave() const {
    return broadcast_time_ + leave_grace + lease();
}

void Shutdown::leave(const char* reason, LeaveKind kind, NodeDriver::Done done) {
    if (!leaving_) {
        leaving_ = true;
        log_.info(std::string("leaving the cluster: ") + reason);
        hook_deadline_ = never;  // a leave overrides a stop for a restart
        leave_deadline_ = loop_.now() + longest_leave() +
                          (kind == LeaveKind::ForGood ? for_good_grace : Duration::zero());
    }
    driver_.submit(std::move(done), &Node::leave, kind);
}

// A leader that simply exited would leave the cluster leaderless for a whole lease. Membership
// needs no such step: an agent that returns within the suspicion timeout is never reported as
// failed.
void Shutdown::stop_for_restart() {
    if (in_progress())
        return;
    restarting_ = true;
    log_.info("stopping for a restart, without leaving the cluster");
    leave_deadline_ = loop_.now() + lease() + leave_grace;
    // A release clears this agent's restarts at its peers, so planned ones never form a crash loop.
    driver_.submit(nullptr, &Node::member_request, ReleaseHold{driver_.node().name()});
    const auto on_resigned = [this](const election::Reply& reply) {
        if (reply.error.empty())
            log_.info("this agent resigned as leader (term " + std::to_string(reply.term) + ")");
        if (!leaving_)
            wait_for_hooks();
    };
    driver_.submit<election::Reply>(on_resigned, &Node::leader_request, election::Resign{});
}

void Shutdown::on_left() {
    log_.info("left the cluster");
    wait_for_hooks();
}

void Shutdown::wait_for_hooks() {
    leave_deadline_ = never;
    hook_deadline_ = loop_.now() + hooks::stop_grace;
    event_deadline_ = loop_.now() + events_grace;
    hooks_.stop_batching();
    // The client that requested the shutdown must get its reply first.
    maybe_exit_later();
}

bool Shutdown::exit_if_overdue(TimePoint now) {
    if (now < leave_deadline_)
        return false;
    log_.warn(leaving_ ? "leave timed out; exiting anyway"
                       : "leadership handover timed out; exiting anyway");
    on_exit_();
    return true;
}

// A watch reads an event such as `leader-lost` from the journal as soon as it is written there.
bool Shutdown::are_watches_behind() const {
    return journal_.last_error().empty() && (!journal_.is_idle() || journal_.has_watch_reads());
}

// The next run spreads the user events that it finds in the journal. Any others must be gossiped
// now, if there is a member to receive them. A leave has already taken long enough for that.
bool Shutdown::would_restart_lose_events() const {
    const bool is_stored = !journal_.path().empty() && journal_.last_error().empty();
    if (leaving_ || is_stored)
        return false;
    const NodeStats stats = driver_.node().stats();
    return stats.event_queue > 0 && stats.alive > 1;
}

void Shutdown::maybe_exit(TimePoint now) {
    next_poll_ = never;
    if (hook_deadline_ == never || (hooks_.is_busy() && now < hook_deadline_))
        return;
    if (now < event_deadline_ && (are_watches_behind() || would_restart_lose_events())) {
        next_poll_ = now + events_poll_interval;
        return;
    }
    // An empty queue does not mean that the events have arrived, because the agent may be cut off.
    const bool has_unwritten_events =
        !journal_.last_error().empty() &&
        journal_.earliest_unwritten_ltime() != cluster::max_lamport_time;
    if (has_unwritten_events || would_restart_lose_events()) {
        log_.warn(
            "exiting with user events that are not stored; they are lost unless another member has "
            "received them");
    }
    hook_deadline_ = never;
    on_exit_();
}

void Shutdown::maybe_exit_later() {
    if (hook_deadline_ != never)
        loop_.post([this] { maybe_exit(loop_.now()); });
}

}  // namespace muster
