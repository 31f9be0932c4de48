#include "agent/features/locks/relay.h"

#include <algorithm>
#include <string>
#include <type_traits>
#include <utility>

namespace muster::locks {

namespace {

constexpr Duration min_lookup_interval = std::chrono::milliseconds(10);
constexpr Duration max_lookup_interval = std::chrono::milliseconds(500);
// The interval grows with the cluster, up to request_timeout, because every member may be asking.
constexpr Duration lookup_interval_per_member = std::chrono::milliseconds(1);
// A new leader gets this many waiters' requests at once. The others are spread over retry_interval.
constexpr std::size_t max_waiters_at_once = 4;
// Bounds a listing even if its pages are forged.
constexpr std::size_t max_listed = 8 * max_entries;
constexpr std::size_t max_recent_releases = 64;
// No entry outlasts this without a request, unless leaders keep failing.
constexpr Duration release_lifetime = std::chrono::milliseconds(max_ttl_ms);

// Returns the token of a request that ends something, which the relay looks up first, or null.
Token* looked_up_token(Body& body) {
    if (auto* unkeep = std::get_if<Unkeep>(&body))
        return &unkeep->token;
    auto* remove = std::get_if<RemoveJob>(&body);
    return remove != nullptr ? &remove->token : nullptr;
}

// Newcomers must not crowd out the clients that have a lease or a place, or are giving it up.
std::size_t pending_limit(const Body& body) {
    const Hold* hold = hold_in(body);
    const bool established = hold != nullptr ? hold->token != 0 || hold->place != 0
                                             : std::holds_alternative<Release>(body);
    return established ? 2 * max_pending : max_pending;
}

std::string clock_error(const ClaimJob& claim, std::uint64_t wall) {
    const std::uint64_t end = claim.start + claim.period;
    std::string problem = "the voters' clocks disagree, or were set back after this job last ran";
    if (wall < claim.start) {
        problem = "by the voters' clocks, the period starts in " +
                  std::to_string(claim.start - wall) + " s";
    } else if (wall >= end) {
        problem =
            "by the voters' clocks, the period ended " + std::to_string(wall - end) + " s ago";
    }
    return problem + ": synchronize the clocks of this host and of the voters";
}

std::string error_text(const Body& request, const Response& response) {
    switch (response.reason) {
        case Reason::Revoked:
            return "an operator revoked it";
        case Reason::Commit:
            return "the voters have not stored the change yet: try again, and run `muster doctor` "
                   "on the leader if this persists";
        case Reason::Busy:
            return "this agent already has 4096 unanswered lock requests: try again later";
        case Reason::TableFull:
            return "the cluster has reached its limit of 2048 lock holders and waiters (see "
                   "`muster locks`)";
        case Reason::TooManyKept:
            return "the cluster has reached its limit of 256 kept holds: end one with `muster "
                   "unlock` (see `muster locks`)";
        case Reason::TooManyJobs:
            return "the cluster has reached its limit of 1000 jobs: remove one that is no longer "
                   "needed (see `muster jobs`)";
        case Reason::RecordFull:
            return "the voters' record is full (at most 32 jobs and 8 kept holds): " +
                   (response.advice.empty() ? "run `muster voters enable-annex` on the leader"
                                            : response.advice) +
                   ", or use fewer kept holds, jobs or --once keys";
        case Reason::Clock: {
            const auto* claim = std::get_if<ClaimJob>(&request);
            return claim != nullptr ? clock_error(*claim, response.wall) : "";
        }
        default:
            return "";
    }
}

}  // namespace

void Relay::submit(TimePoint now, RequestId id, const Request& request) {
    Pending pending{id, NotLeader{}};
    if (const Result<void> valid =
            std::visit([](const auto& each) { return validate(each); }, request);
        !valid) {
        finish(pending, {State::Refused, Reason::Invalid});
        replies_.back().error = valid.error().text;
        return;
    }
    std::visit(
        [&]<class T>(const T& each) {
            if constexpr (std::is_same_v<T, Cancel>)
                cancel(now, each.request);
            else if constexpr (std::is_same_v<T, List>)
                pending.body = ListPage{each.name, {}};
            else if constexpr (std::is_same_v<T, ListJobs>)
                pending.body = JobsPage{};
            else
                pending.body = each;
        },
        request);
    if (const auto* release = std::get_if<Release>(&request))
        remember(now, *release);
    pending.deadline = now + timeout_of(pending.body);
    if (std::holds_alternative<Cancel>(request))
        finish(pending, {State::Released});
    else if (pending_.size() >= pending_limit(pending.body))
        finish(pending, {State::Unavailable, Reason::Busy});
    else
        start(now, std::move(pending));
}

// A request may need a lookup of the leader, and two steps.
Duration Relay::timeout_of(const Body& body) const {
    const Hold* hold = hold_in(body);
    const std::chrono::milliseconds lease(hold != nullptr && hold->token != 0 ? hold->ttl_ms : 0);
    return std::clamp(4 * round_trip_, renewal_timeout(lease), max_request_timeout);
}

// The sequence number is random, so that an answer to an earlier run of the agent matches nothing.
std::uint64_t Relay::start(TimePoint now, Pending pending) {
    std::uint64_t seq = 0;
    while (seq == 0 || pending_.contains(seq))
        seq = random_.next();
    if (pending_.empty())
        next_due_ = never;
    send(now, seq, pending_.emplace(seq, std::move(pending)).first->second);
    return seq;
}

void Relay::send(TimePoint now, std::uint64_t seq, Pending& pending) {
    pending.answered = false;
    pending.resend_at = now + retry_interval;
    next_due_ = std::min({next_due_, pending.resend_at, pending.deadline});
    if (leader_.empty())
        search(now);
    else
        out_.push_back({{leader_}, seq, pending.body});
}

void Relay::cancel(TimePoint now, RequestId id) {
    const auto found = std::ranges::find_if(pending_, [id](const auto& each) {
        return each.second.id == id && !each.second.is_repeat;
    });
    if (found != pending_.end()) {
        finish(found->second, {State::Unavailable});
        replies_.back().error = "the request was cancelled";
        repeat_if_release(now, pending_.extract(found).mapped().body);
    }
}

// ---- Recent releases ----

void Relay::remember(TimePoint now, const Release& release) {
    std::erase_if(releases_, [&](const RecentRelease& each) {
        const bool is_dropped = each.release.id == release.id || now >= each.until;
        if (is_dropped)
            pending_.erase(each.seq);
        return is_dropped;
    });
    if (releases_.size() == max_recent_releases) {
        pending_.erase(releases_.front().seq);
        releases_.pop_front();
    }
    releases_.push_back({release, now + release_lifetime});
}

void Relay::repeat(TimePoint now, RecentRelease& recent) {
    if (now < recent.until && !pending_.contains(recent.seq)) {
        recent.seq =
            start(now, {.body = recent.release, .deadline = recent.until, .is_repeat = true});
    }
}

void Relay::repeat_if_release(TimePoint now, const Body& unanswered) {
    const auto* release = std::get_if<Release>(&unanswered);
    for (RecentRelease& recent : releases_)
        if (release != nullptr && recent.release.id == release->id)
            repeat(now, recent);
}

// A new leader may have adopted a table from before a release that its predecessor answered.
void Relay::repeat_releases(TimePoint now) {
    for (RecentRelease& recent : releases_)
        repeat(now, recent);
}

// ---- Responses ----

void Relay::on_response(TimePoint now, std::uint64_t seq, const Response& response) {
    const auto found = pending_.find(seq);
    if (found == pending_.end())
        return;
    searching_since_ = lookup_at_ = never;
    found->second.answered = true;
    if (withhold(now, found->second, response))
        return;
    Pending pending = std::move(found->second);
    pending_.erase(found);
    if (advance(now, pending, response))
        start(now, std::move(pending));
    else
        finish(pending, response);
}

// Returns true if the request should wait for a better answer than this one.
bool Relay::withhold(TimePoint now, Pending& pending, const Response& response) {
    Hold* hold = hold_in(pending.body);
    if (response.state == State::Waiting) {
        if (hold != nullptr && response.place != 0) {
            hold->place = response.place;
            hold->cluster = response.cluster;
        }
        if (hold != nullptr && !hold->wait && response.reason != Reason::Commit)
            return false;
    } else if (response.state == State::Held && std::holds_alternative<Keep>(pending.body)) {
        // The lease is running, so the client must soon get its renewal.
        pending.deadline = std::min(pending.deadline, now + retry_interval);
        next_due_ = std::min(next_due_, pending.deadline);
    } else {
        return false;
    }
    pending.last = response;
    return true;
}

// Handles the requests that take several steps. Returns true if `pending` now has the next one.
bool Relay::advance(TimePoint now, Pending& pending, const Response& response) const {
    Token* token = looked_up_token(pending.body);
    if (token != nullptr && *token == 0 && response.state == State::Kept) {
        *token = response.token;
        pending.last = response;
        return true;
    }
    if (auto* page = std::get_if<JobsPage>(&pending.body);
        page != nullptr && !response.jobs.empty()) {
        pending.jobs.append_range(response.jobs);
        page->first = response.jobs.back().hash + 1;
        pending.deadline = now + timeout_of(pending.body);
        return response.more && pending.jobs.size() < max_listed;
    }
    auto* list = std::get_if<ListPage>(&pending.body);
    if (list == nullptr || response.state != State::Listed)
        return false;
    pending.entries.append_range(response.entries);
    if (!response.more || response.entries.empty() || pending.entries.size() >= max_listed)
        return false;
    list->after = cursor_of(response.entries.back());
    pending.deadline = now + timeout_of(pending.body);
    return true;
}

void Relay::finish(Pending& pending, const Response& response) {
    if (pending.is_repeat)
        return;
    const bool failed = response.state == State::Unavailable || response.state == State::Refused;
    // The last answer to an Unkeep no longer knows the hold that was ended.
    const Response& about =
        response.state == State::Released && pending.last ? *pending.last : response;
    replies_.push_back(
        {pending.id, response.state, response.reason,
         failed || response.state == State::Lost ? error_text(pending.body, response) : "",
         response.place, about.token, about.slot, response.cluster, response.ttl_ms,
         response.grace_ms, failed ? std::vector<Entry>() : std::move(pending.entries),
         failed ? std::vector<JobEntry>() : std::move(pending.jobs), response.exit_code});
}

void Relay::time_out(Pending& pending) {
    if (pending.last && hold_in(pending.body) != nullptr) {
        finish(pending, *pending.last);
    } else {
        const bool committing = pending.last && searching_since_ == never;
        // The client repeats the request with this token, so that it cannot end a later hold or
        // claim.
        const Token* token = looked_up_token(pending.body);
        finish(pending, {.state = State::Unavailable,
                         .reason = committing ? Reason::Commit : Reason::NoLeader,
                         .token = token != nullptr ? *token : 0});
    }
}

void Relay::on_not_leader(TimePoint now, std::uint64_t seq) {
    if (pending_.contains(seq))
        search(now);
}

void Relay::on_turn(TimePoint now, std::uint64_t seq, const Turn& turn) {
    on_term(now, turn.term);
    for (auto& [own_seq, pending] : pending_) {
        const Hold* hold = hold_in(pending.body);
        if (own_seq == seq || (hold != nullptr && hold->id == turn.id)) {
            pending.prompted = true;
            send(now, own_seq, pending);
        }
    }
}

// ---- Finding the leader ----

void Relay::set_leader(TimePoint now, const Bytes& name, election::Term term) {
    if (name == leader_ && term == term_)
        return;
    const bool had_leader = !leader_.empty();
    leader_ = name;
    term_ = newest_term_ = term;
    searching_since_ = lookup_at_ = never;
    std::size_t waiters = 0;
    for (auto& [seq, pending] : pending_) {
        const Hold* hold = hold_in(pending.body);
        const bool is_queued =
            hold != nullptr && hold->token == 0 && hold->place != 0 && !pending.prompted;
        if (is_queued && ++waiters > max_waiters_at_once) {
            pending.answered = true;  // this leader has not been silent
            pending.resend_at = now + random_.below(retry_interval);
            next_due_ = std::min(next_due_, pending.resend_at);
        } else {
            send(now, seq, pending);
        }
    }
    if (had_leader)
        repeat_releases(now);
}

void Relay::on_term(TimePoint now, election::Term term) {
    if (term > newest_term_) {
        newest_term_ = term;
        searching_since_ = lookup_at_ = now;  // the election is ending, so the back-off starts over
        if (!leader_.empty())
            repeat_releases(now);
    }
}

// Begins to ask the voters who leads, unless that is under way. A search pauses while the relay is
// idle, and starts over after a long pause.
void Relay::search(TimePoint now) {
    if (lookup_at_ == never || now - lookup_at_ > request_timeout)
        searching_since_ = lookup_at_ = now;
}

bool Relay::tick(TimePoint now) {
    while (!releases_.empty() && now >= releases_.front().until)
        releases_.pop_front();
    if (pending_.empty())
        return false;
    if (now >= next_due_) {
        next_due_ = never;
        std::vector<Body> unanswered;
        for (auto each = pending_.begin(); each != pending_.end();) {
            Pending& pending = each->second;
            if (now >= pending.deadline) {
                time_out(pending);
                unanswered.push_back(std::move(pending.body));
                each = pending_.erase(each);
                continue;
            }
            if (now >= pending.resend_at) {
                if (!pending.answered)
                    search(now);
                send(now, each->first, pending);
            }
            next_due_ = std::min({next_due_, pending.resend_at, pending.deadline});
            ++each;
        }
        for (const Body& body : unanswered)
            repeat_if_release(now, body);
    }
    if (now < lookup_at_)
        return false;
    lookup_at_ = now + lookup_interval(now);
    return true;
}

// A planned change of leader takes milliseconds, but an outage must not flood the voters. All
// members notice it at the same time, so the intervals are random.
Duration Relay::lookup_interval(TimePoint now) {
    const Duration backoff =
        std::clamp((now - searching_since_) / 4, min_lookup_interval, max_lookup_interval);
    const Duration share = static_cast<Duration::rep>(members_) * lookup_interval_per_member;
    const Duration longest = std::max(backoff, std::min(share, request_timeout));
    return longest / 2 + random_.below(longest / 2);
}

TimePoint Relay::next_deadline() const {
    return pending_.empty() ? never : std::min(next_due_, lookup_at_);
}

}  // namespace muster::locks
