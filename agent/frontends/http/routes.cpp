#include "agent/frontends/http/routes.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace muster::http {

Response failure_response(const api::CommandInfo& command, const Error& error) {
    const bool is_absent = command.has_request_body && !is_temporary(error) &&
                           (error.code == ErrorCode::Other || error.code == ErrorCode::NoInstance);
    return error_response(is_absent ? not_found : unavailable, error.text);
}

Routes::Routes(os::Clock& clock, Connections connections, std::function<void()> on_changes,
               const dns::Counters* dns_counters)
    : clock_(clock),
      connections_(std::move(connections)),
      on_changes_(std::move(on_changes)),
      dns_counters_(dns_counters) {
    for (const auto add_routes :
         {add_data_routes, add_history_routes, add_host_routes, add_kv_routes, add_lock_routes,
          add_member_routes, add_ring_routes, add_service_routes, add_status_routes}) {
        add_routes(*this);
    }
}

bool Routes::handle(const std::string& path, const QueryParams& parameters, const Done& done) {
    const auto found = handlers_.find(path);
    if (found == handlers_.end())
        return false;
    found->second(parameters, done);
    return true;
}

const Routes::Interval* Routes::followed(std::string_view path) const {
    const auto found = followed_.find(path);
    return found == followed_.end() ? nullptr : &found->second;
}

// ---- long polls of the view ----

void Routes::add_long_poll(std::uint64_t index, Duration wait, std::function<void()> respond) {
    seen_index_ = std::max(seen_index_, index);
    long_polls_.push_back({index, clock_.now() + wait, std::move(respond)});
    // A poll outlasts its connection. This is more than all listeners have, so the oldest has
    // probably lost its client. Otherwise that client gets the current state early.
    constexpr std::size_t max_long_polls = 4096;
    if (long_polls_.size() > max_long_polls) {
        const LongPoll oldest = std::move(long_polls_.front());
        long_polls_.pop_front();
        oldest.respond();
    }
    poll_view();
}

// Sends one request on behalf of all long polls. It waits for the next change of the view,
// regardless of their filters.
void Routes::poll_view() {
    if (polling_ || long_polls_.empty() || clock_.now() < next_poll_at_)
        return;
    polling_ = true;
    next_poll_at_ = clock_.now() + Cache::default_ttl;
    const auto on_reply = [this](const Result<api::MembersReply>& reply) {
        polling_ = false;
        if (reply)
            seen_index_ = std::max(seen_index_, reply->index.value_or(0));
        tick(clock_.now());
    };
    connections_.long_poll.call(commands::members, {}, on_reply, seen_index_ + 1,
                                std::chrono::seconds(30));
}

// Removes the long polls that are due and returns them.
std::list<Routes::LongPoll> Routes::take_long_polls(
    const std::function<bool(const LongPoll&)>& is_due) {
    std::list<LongPoll> due;
    for (auto next = long_polls_.begin(); next != long_polls_.end();)
        if (const auto each = next++; is_due(*each))
            due.splice(due.end(), long_polls_, each);
    return due;
}

void Routes::tick(TimePoint now) {
    if (watch_needed_ && !watching_ && now >= retry_watch_at_ && !connections_.changes.is_closed())
        start_watch();
    const auto is_due = [this, now](const LongPoll& poll) {
        return poll.index < seen_index_ || poll.deadline <= now;
    };
    for (const LongPoll& each : take_long_polls(is_due))
        each.respond();
    poll_view();
}

// ---- history ----

void Routes::changes_from(std::uint64_t seq, ApiClient::Callback<api::HistoryReply> done) {
    constexpr std::uint64_t page = 200;
    connections_.past.call(commands::history, {.from = seq, .limit = page}, std::move(done));
}

void Routes::set_watch_needed(bool needed) {
    if (std::exchange(watch_needed_, needed) == needed)
        return;
    watch_starting_ = needed;
    if (needed)
        return start_watch();
    connections_.changes.stop_watch();
    watching_ = false;
    change_buffer_.clear();
    journal_.clear();
    next_change_ = 0;
}

void Routes::watch_unfenced_leader() {
    if (std::exchange(watches_leader_, true) || !watch_needed_)
        return;
    connections_.changes.stop_watch();
    watch_starting_ = true;
    start_watch();
}

void Routes::on_watched(const history::ChangeRecord& change) {
    BufferedChange buffered = to_buffered_change(change);
    if (buffered.kind == history::Kind::UnfencedLeader) {
        unfenced_leader_ = change;
        if (change.seq < next_change_)
            return;  // the watch begins with the current leader, which is not in the history
    } else if (history::is_leader_event(change)) {
        unfenced_leader_.reset();
    }
    change_buffer_.add(std::move(buffered));
    next_change_ = change.seq + 1;
}

// Starts a watch for all future changes, which fills the change buffer.
void Routes::start_watch() {
    watching_ = true;
    is_delayed_ = false;
    unfenced_leader_.reset();
    constexpr Duration retry_interval = std::chrono::seconds(5);
    retry_watch_at_ = clock_.now() + retry_interval;
    connections_.changes.watch(
        {.on = watches_leader_ ? "all,host-readmitted,unfenced-leader" : "all,host-readmitted"},
        [this](const Result<api::WatchReply>& started) {
            watching_ = started.has_value();
            watch_starting_ = false;
            if (!started)
                return on_changes_();
            if (journal_ != started->journal)
                change_buffer_.clear();
            paused_at_ = started->paused ? std::optional(started->from) : std::nullopt;
            next_change_ = paused_at_ ? started->newest + 1 : started->from;
            change_buffer_.resume_at(next_change_);
            journal_ = started->journal;
            journal_oldest_ = started->oldest;
            if (paused_at_) {  // only a new watch reports that the pause has ended
                connections_.changes.stop_watch();
                watching_ = false;
                retry_watch_at_ = clock_.now() + std::chrono::milliseconds(200);
            }
            on_changes_();
        },
        [this](const Result<api::WatchRecord>& watched) {
            if (!watched) {
                watching_ = false;  // tick() restarts the watch
                return;
            }
            is_delayed_ = watched->gap && watched->gap->is_delay();
            if (is_delayed_) {
                ++delays_;
            } else if (watched->gap) {
                change_buffer_.clear();
                next_change_ = watched->gap->to + 1;
            } else if (watched->change) {
                on_watched(*watched->change);
            }
            on_changes_();
        });
}

}  // namespace muster::http
