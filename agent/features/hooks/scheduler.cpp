#include "agent/features/hooks/scheduler.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <set>
#include <utility>

#include "agent/features/history/service_changes.h"
#include "agent/features/hooks/delivery_queue.h"
#include "agent/features/hooks/failure_advice.h"
#include "agent/features/hooks/leader/coordinator.h"
#include "agent/features/hooks/leader/survey.h"
#include "agent/features/hooks/name.h"
#include "agent/platform/format/escape.h"
#include "swim/base/assert.h"
#include "swim/base/lists.h"

namespace muster::hooks {

namespace {

// The pause after a run could not be started. It is shorter than any retry delay, so other pending
// deliveries are tried before that one.
constexpr Duration start_backoff = std::chrono::milliseconds(500);
// This many reloads between two regular runs of a hook retry it at once. A failing run may itself
// cause a reload, even through another hook, and must not repeat without end.
constexpr std::uint64_t max_retrying_reloads = 5;

// A delivery may be interrupted this often even if its hook has fewer retries, so that an ordinary
// restart does not lose it.
constexpr unsigned min_interrupted_attempts = 3;

// Returns whether the agent exited during the delivery's last allowed attempt. A failed attempt
// would have stored the time of its retry.
bool is_interrupted_for_good(const history::Delivery& delivery, const Spec& spec) {
    const unsigned allowed = std::max(min_interrupted_attempts, spec.serf ? 0 : spec.retries + 1);
    return delivery.next_ns == 0 && delivery.attempts >= allowed;
}

std::string dead_letter_text(std::uint64_t seq, unsigned attempts) {
    return fmt::format(
        "; change {} became a dead letter after {} (see `muster hooks list --dead`, then `muster "
        "hooks replay`)",
        seq, pluralize(attempts, "attempt", "attempts"));
}

Notice missing_hook_warning(const std::string& hook, const Bytes& host) {
    return {
        Notice::Level::Warning,
        fmt::format("hook {} is missing on {}: copy the hook to it, and run `muster reload` there",
                    hook, format::printable(host)),
        hook + ":missing:" + host};
}

// Returns true if the two hooks make their calls for the same events.
bool selects_the_same(const Spec& a, const Spec& b) {
    return a.on == b.on && a.member == b.member && a.tags == b.tags && a.whose == b.whose;
}

// Returns whether all Serf handlers for member events handle the same ones. If not, one handler may
// act on a failure, so another must not skip the recovery.
bool handlers_share_member_events(const std::vector<Spec>& specs) {
    std::set<history::KindBits> sets;
    for (const Spec& spec : specs) {
        history::KindBits kinds = 0;
        for (const history::KindInfo& info : history::all_kinds())
            if (info.category == history::Category::Member && spec.on.contains(info.kind, {}))
                kinds |= history::bit_of(info.kind);
        if (spec.serf && kinds != 0)
            sets.insert(kinds);
    }
    return sets.size() <= 1;
}

std::set<std::uint64_t> seqs_for(const std::string& hook,
                                 const std::vector<history::Delivery>& deliveries) {
    std::set<std::uint64_t> seqs;
    for (const history::Delivery& delivery : deliveries)
        if (delivery.hook == hook)
            seqs.insert(delivery.seq);
    return seqs;
}

// Limits the work of one tick behind a slow handler. The earliest event is in the oldest batch,
// which has far fewer groups than this, so some handler can always run.
constexpr std::size_t max_groups_examined = 32;

// A stopping agent expects a run to take as long as the longest of this many, plus a quarter and a
// margin for its start.
constexpr std::size_t remembered_runs = 4;
constexpr Duration run_time_margin = std::chrono::milliseconds(250);

}  // namespace

bool may_run(Spec::Only only, const Conditions& conditions) {
    if (needs_large_side(only))
        return side_of(only, conditions) == Side::Large;
    return only == Spec::Only::Always || conditions.is_leader;
}

Duration retry_delay(unsigned attempts, Random& random) {
    constexpr Duration max_delay = std::chrono::seconds(300);
    Duration delay = std::chrono::seconds(1);
    for (unsigned i = 1; i < attempts && delay < max_delay; ++i)
        delay *= 4;
    delay = std::min(delay, max_delay);
    return delay * 3 / 4 + random.below(delay / 2);
}

struct Scheduler::HookState {
    explicit HookState(const Spec& spec) : queue(spec), survey(spec.name) {
        stats.name = spec.name;
    }

    bool is_blocked(const Conditions& conditions) const {
        return std::ranges::contains(conditions.blocked_hooks, stats.name);
    }
    // Returns true if its deliveries wait for something other than their turn.
    bool is_held(const Conditions& conditions) const {
        return is_blocked(conditions) ||
               (conditions.lacks_member_news && queue.spec().on.follows_members());
    }
    bool needs_quorum() const { return queue.spec().only == Spec::Only::Quorum; }
    // Marks the unjudged service-downs whose instance comes up in one of `changes`.
    void note_service_ups(const std::vector<history::Change>& changes) {
        if (unjudged.empty())
            return;
        std::map<Bytes, std::uint64_t> last_ups;
        for (const history::Change& change : changes)
            if (change.kind == history::Kind::ServiceUp)
                last_ups[history::instance_key(change)] = change.seq;
        for (auto& [seq, failure] : unjudged) {
            if (const auto up = last_ups.find(failure.instance);
                up != last_ups.end() && up->second > seq) {
                failure.is_up_again = true;
            }
        }
    }
    // Notes what a delivery went through before this run of the agent.
    void note_restored(Timestamp timestamp, const history::Delivery& delivery) {
        const auto since_event = [&](std::int64_t wall_ns) {
            return Duration(std::max(wall_ns, delivery.event_ns) - delivery.event_ns);
        };
        restored[delivery.seq] = {timestamp.monotonic, since_event(timestamp.wall_ns),
                                  since_event(std::min(timestamp.wall_ns, delivery.next_ns))};
        // An overdue retry runs at once, and will show whether the hook still fails.
        if (delivery.next_ns > timestamp.wall_ns) {
            stats.is_failing = true;
            stats.last_why = "attempt " + std::to_string(delivery.attempts) +
                             " failed before the agent restarted";
        }
    }
    void add_age(TimePoint now, HookStatus& status) const {
        status.oldest = now - queue.oldest().value_or(now);
        const auto first = restored.find(queue.first_seq().value_or(0));
        if (first == restored.end())
            return;
        const Restored& past = first->second;
        status.oldest = now - past.loaded + past.age;
        status.downtime = past.age - (stats.is_failing ? past.failing_for : Duration::zero());
    }
    void on_dropped(std::uint64_t seq) {
        unjudged.erase(seq);
        if (coordinator)
            coordinator->on_dropped(seq);
    }

    DeliveryQueue queue;
    CircuitBreaker breaker;
    std::optional<Coordinator> coordinator;  // set if the hook has standbys
    Survey survey;
    HookStatus stats;
    DeliveryQueue::GroupId last_trial = 0;
    DeliveryQueue::GroupId on_trial = 0;  // the running trial, or 0
    std::uint64_t reloads = 0;  // since the last failure of a run that no reload had caused
    // The queued failures whose side is not known yet, by sequence number.
    std::map<std::uint64_t, SplitGuard::Failure> unjudged;
    TimePoint unjudged_deadline = never;
    TimePoint waits_since = never;               // since when a due run has waited for its side
    TimePoint wait_deadline = never;             // end of the wait for a leader or a side
    TimePoint backoff_until = TimePoint::min();  // set after a failure to start
    bool cannot_start = false;                   // the last run got no process
    bool resyncing = false;
    std::deque<Duration> run_times;  // of the latest runs
    struct Restored {
        TimePoint loaded;
        Duration age;          // of its event at that time
        Duration failing_for;  // the part of `age` until its retry was due; 0 if it has none
    };
    std::map<std::uint64_t, Restored> restored;  // the previous run's deliveries, by number
};

Scheduler::Scheduler(std::uint64_t seed) : random_(seed) {}
Scheduler::~Scheduler() = default;

Scheduler::HookState* Scheduler::find(const std::string& hook) const {
    const auto found = std::ranges::find_if(
        hooks_, [&](const auto& each) { return each->queue.spec().name == hook; });
    return found == hooks_.end() ? nullptr : found->get();
}

bool Scheduler::has_hook(const std::string& hook) const {
    return find(hook) != nullptr;
}

bool Scheduler::has_service_event(const std::string& hook, const Bytes& member) const {
    const HookState* const state = find(hook);
    return state != nullptr && state->queue.has_service_event(member);
}

void Scheduler::configure(const std::vector<Spec>& specs, const Bytes& self) {
    self_ = self;
    std::vector<std::unique_ptr<HookState>> hooks;
    for (const Spec& spec : specs) {
        known_hooks_.insert(spec.name);
        const auto found = std::ranges::find_if(
            hooks_, [&](const auto& each) { return each && each->queue.spec().name == spec.name; });
        if (found == hooks_.end()) {
            hooks.push_back(std::make_unique<HookState>(spec));
            continue;
        }
        hooks.push_back(std::move(*found));
        const bool is_changed = !(hooks.back()->queue.spec() == spec);
        // The hook or its script may have been fixed, so try it at once.
        if (is_changed || hooks.back()->reloads++ < max_retrying_reloads) {
            hooks.back()->breaker.end_pause();
            hooks.back()->queue.advance_retries();
        }
        if (is_changed) {
            hooks.back()->breaker = CircuitBreaker();
            hooks.back()->on_trial = 0;
            hooks.back()->queue.set_spec(spec);
        }
    }
    std::vector<std::unique_ptr<HookState>> removed = std::exchange(hooks_, std::move(hooks));
    std::erase(removed, nullptr);
    for (const auto& hook : removed)
        abandon_runs(*hook);
    const bool may_cancel = handlers_share_member_events(specs);
    for (const auto& hook : hooks_) {
        hook->queue.set_may_cancel(may_cancel);
        const Spec& spec = hook->queue.spec();
        if (!needs_large_side(spec.only))
            hook->unjudged.clear();
        if (!has_standbys(spec)) {
            hook->coordinator.reset();
        } else if (hook->coordinator) {
            hook->coordinator->configure(spec, *Filter::compile(spec, self));
        } else {
            hook->coordinator.emplace(spec, *Filter::compile(spec, self), self);
            for (const auto& former : removed)
                if (former->coordinator && selects_the_same(former->queue.spec(), spec))
                    hook->coordinator->inherit(*former->coordinator);
        }
    }
    std::erase_if(running_, [&](const auto& run) { return !has_hook(run.second.hook); });
}

void Scheduler::abandon_runs(const HookState& hook) {
    for (const auto& [run, running] : running_) {
        if (running.hook != hook.stats.name)
            continue;
        for (const std::uint64_t seq : hook.queue.group(running.group).seqs)
            abandoned_[run].push_back({running.hook, seq, history::DeliveryOutcome::Type::Dropped});
    }
}

// Tells the hook's coordinator the time and the conditions.
void Scheduler::update(Timestamp timestamp, HookState& hook) const {
    if (!hook.coordinator)
        return;
    const CircuitBreaker::State state = hook.breaker.state(timestamp.monotonic);
    Coordinator::Health health = Coordinator::Health::Working;
    if (is_stopping() || conditions_.is_leaving || conditions_.journal_fails ||
        hook.is_held(conditions_) || state == CircuitBreaker::State::Open) {
        health = Coordinator::Health::Stopped;
    } else if (state == CircuitBreaker::State::HalfOpen || hook.cannot_start) {
        health = Coordinator::Health::Failing;
    }
    hook.coordinator->update(timestamp, conditions_, health);
}

void Scheduler::update_all(Timestamp timestamp, const Conditions& conditions) {
    if (conditions.lacks_view || conditions_.lacks_view)
        lacked_view_at_ = timestamp.monotonic;
    conditions_ = conditions;
    guard_.observe(timestamp.monotonic, conditions);
    for (const auto& hook : hooks_)
        update(timestamp, *hook);
}

// Moves the output of the hook's coordinator to `out`.
void Scheduler::collect(Timestamp timestamp, HookState& hook, Actions& out) {
    if (!hook.coordinator)
        return;
    Coordinator::Output output = hook.coordinator->take_output();
    std::erase_if(output.skipped, [&](std::uint64_t seq) { return !hook.queue.drop(seq); });
    skip(hook, output.skipped, timestamp, out);
    for (auto& [subject, entry] : output.writes)
        out.call_log.push_back({hook.stats.name, subject, std::move(entry)});
    for (Question& question : output.questions)
        out.questions.push_back(std::move(question));
}

Scheduler::Actions Scheduler::restore(Timestamp timestamp, const Conditions& conditions,
                                      const history::CallHistory& history,
                                      const std::vector<history::Delivery>& waiting) {
    update_all(timestamp, conditions);
    for (const history::Delivery& delivery : waiting)
        if (HookState* const hook = find(delivery.hook))
            hook->note_restored(timestamp, delivery);
    for (const auto& hook : hooks_) {
        if (!hook->coordinator)
            continue;
        const std::set<std::uint64_t> own = seqs_for(hook->stats.name, waiting);
        std::vector<const history::Change*> queued;
        for (const history::Change& change : history.queued)
            if (own.contains(change.seq))
                queued.push_back(&change);
        const bool has_tried = std::ranges::any_of(waiting, [&](const auto& each) {
            return each.hook == hook->stats.name && each.attempts > 0;
        });
        const auto log = history.logs.find(hook->stats.name);
        hook->coordinator->restore(log == history.logs.end() ? history::CallEntries() : log->second,
                                   queued, history.current, has_tried);
    }
    return on_written(timestamp, conditions, {.deliveries = waiting, .overflows = {}});
}

Scheduler::Actions Scheduler::on_written(Timestamp timestamp, const Conditions& conditions,
                                         const history::AppendResult& written) {
    Actions out;
    update_all(timestamp, conditions);
    for (const auto& hook : hooks_) {
        if (!hook->coordinator)
            continue;
        const std::set<std::uint64_t> own = seqs_for(hook->stats.name, written.deliveries);
        for (const history::Change& change : written.changes)
            hook->coordinator->add(change, own.contains(change.seq));
        for (const history::Change& change : written.replayed)
            if (own.contains(change.seq))
                hook->coordinator->add_replay(change);
    }
    for (const history::Overflow& each : written.overflows)
        set_lost_count(each.hook, each.lost);
    for (const history::Delivery& delivery : written.deliveries)
        add(timestamp, delivery, out);
    for (const auto& hook : hooks_) {
        hook->note_service_ups(written.changes);
        collect(timestamp, *hook, out);
    }
    return out;
}

void Scheduler::add(Timestamp timestamp, const history::Delivery& delivery, Actions& out) {
    HookState* const hook = find(delivery.hook);
    if (hook == nullptr)
        return;
    guard_.on_delivery(delivery.seq);
    if (is_interrupted_for_good(delivery, hook->queue.spec())) {
        const std::string why = "the agent exited while the hook was running";
        ++hook->stats.given_up;
        if (hook->coordinator)
            hook->coordinator->on_dead_letters({delivery.seq});
        hook->on_dropped(delivery.seq);
        out.outcomes.push_back({.hook = delivery.hook,
                                .seq = delivery.seq,
                                .type = history::DeliveryOutcome::Type::Dead,
                                .attempts = delivery.attempts,
                                .why = why,
                                .at_ns = timestamp.wall_ns});
        out.warnings.push_back({Notice::Level::Warning,
                                "hook " + delivery.hook + ": " + why +
                                    dead_letter_text(delivery.seq, delivery.attempts),
                                delivery.hook + ":dead"});
        return;
    }
    if (const Spec::Only only = hook->queue.spec().only;
        needs_large_side(only) && is_failure(delivery)) {
        SplitGuard::Failure failure{.member = delivery.subject,
                                    .time = TimePoint(Duration(delivery.clock_ns)),
                                    .is_verdict = delivery.kind == history::Kind::MemberFailed,
                                    .is_unreached = delivery.is_unreached,
                                    .instance = delivery.lost_instance};
        const Side side = guard_.judge(only, failure);
        // It must not enter the queue, where `debounce` would let it replace a true event.
        if (side == Side::Small)
            return skip(*hook, {delivery.seq}, timestamp, out);
        if (side == Side::Unknown)
            hook->unjudged.emplace(delivery.seq, std::move(failure));
    }
    // The wall clock may have been stepped, so cap the wait at the longest possible retry delay.
    constexpr Duration max_delay = std::chrono::seconds(375);
    const Duration delay = delivery.next_ns == 0
                               ? Duration::zero()
                               : std::clamp(Duration(delivery.next_ns - timestamp.wall_ns),
                                            Duration::zero(), max_delay);
    std::vector<std::uint64_t> replaced;
    if (delivery.is_replay) {
        hook->restored.erase(delivery.seq);
        hook->queue.add_replay(delivery);
        hook->queue.admit_replays(timestamp.monotonic, replaced);
    } else {
        hook->queue.add(timestamp.monotonic, delivery, delay, replaced);
    }
    skip(*hook, replaced, timestamp, out);
}

void Scheduler::skip(HookState& hook, const std::vector<std::uint64_t>& seqs, Timestamp timestamp,
                     Actions& out) {
    hook.stats.skipped += seqs.size();
    for (const std::uint64_t seq : seqs) {
        hook.on_dropped(seq);
        out.outcomes.push_back({.hook = hook.stats.name,
                                .seq = seq,
                                .type = history::DeliveryOutcome::Type::Done,
                                .at_ns = timestamp.wall_ns});
    }
}

void Scheduler::set_lost_count(const std::string& name, std::uint64_t lost) {
    HookState* const hook = find(name);
    if (hook == nullptr)
        return;
    hook->stats.lost += lost - std::min(lost, hook->stats.unreported);
    hook->stats.unreported = lost;
    hook->resyncing = hook->resyncing && lost > 0;
}

void Scheduler::drop(const std::string& name, std::uint64_t seq) {
    if (HookState* const hook = find(name); hook != nullptr && hook->queue.drop(seq))
        hook->on_dropped(seq);
}

Scheduler::Actions Scheduler::skip_deliveries(Timestamp timestamp, RunId run,
                                              const std::vector<std::uint64_t>& seqs) {
    Actions out;
    const auto found = running_.find(run);
    if (found == running_.end())
        return out;
    HookState* const hook = find(found->second.hook);
    MUSTER_ASSERT(hook != nullptr);
    for (const std::uint64_t seq : seqs)
        (void)hook->queue.drop(seq);
    skip(*hook, seqs, timestamp, out);
    return out;
}

// Returns the next group that a Serf handler may run. A member must wait while another handler has
// an earlier event about it. Such members are split off, because two calls could otherwise wait for
// each other.
std::optional<std::uint64_t> Scheduler::next_in_handler_order(
    HookState& handler, const std::set<std::uint64_t>& passed_over) const {
    DeliveryQueue::GroupId after = 0;
    for (std::size_t examined = 0; examined < max_groups_examined; ++examined) {
        const auto id = handler.queue.next(after);
        if (!id || *id <= after)
            break;
        if (passed_over.contains(*id)) {
            after = *id;
            continue;
        }
        const auto& merged = handler.queue.group(*id).merged;
        std::vector<Bytes> blocked;
        for (const auto& member : merged) {
            const auto is_earlier = [&](const auto& other) {
                return other.get() != &handler && other->queue.spec().serf &&
                       other->queue.has_event_before(member.first, member.second.back().seq);
            };
            if (std::ranges::any_of(hooks_, is_earlier))
                blocked.push_back(member.first);
        }
        if (blocked.empty())
            return id;
        if (blocked.size() < merged.size())
            return handler.queue.split_off(*id, blocked);
        after = *id;
    }
    return std::nullopt;
}

bool Scheduler::watches_side() const {
    return guard_.needs_samples() && std::ranges::any_of(hooks_, [](const auto& hook) {
               return needs_large_side(hook->queue.spec().only);
           });
}

bool Scheduler::lacked_quorum(const history::Change& change) const {
    return is_failure(change) && guard_.lacked_quorum(TimePoint(Duration(change.clock_ns)));
}

// Skips the queued failures that have turned out to be from the small side.
void Scheduler::judge_failures(Timestamp timestamp, HookState& hook, Actions& out) {
    hook.unjudged_deadline = never;
    const Spec::Only only = hook.queue.spec().only;
    std::vector<std::uint64_t> refused;
    for (auto each = hook.unjudged.begin(); each != hook.unjudged.end();) {
        auto& [seq, failure] = *each;
        const Side side = guard_.judge(only, failure);
        if (side == Side::Unknown) {
            hook.unjudged_deadline =
                std::min({hook.unjudged_deadline, failure.refute_by,
                          guard_.wait(only, failure.time, out.looks_up_leader)});
        } else if (side == Side::Small && hook.queue.drop(seq)) {
            refused.push_back(seq);
        }
        each = side == Side::Unknown ? std::next(each) : hook.unjudged.erase(each);
    }
    skip(hook, refused, timestamp, out);
}

// Applies `only` to a group that is due. `since` is when the hook began to wait for its side.
Scheduler::Verdict Scheduler::judge_run(TimePoint now, HookState& hook, std::uint64_t id,
                                        TimePoint since, Actions& out) {
    const Spec::Only only = hook.queue.spec().only;
    const DeliveryQueue::Group& group = hook.queue.group(id);
    if (!needs_large_side(only)) {
        if (may_run(only, conditions_))
            return Verdict::Run;
        // A new agent may turn out to lead, however late it reaches its cluster.
        const TimePoint deadline = std::max(group.added, lacked_view_at_) + max_wait_for_leader;
        if (conditions_.leader_known || now >= deadline)
            return Verdict::Skip;
        hook.wait_deadline = deadline;
        return Verdict::Wait;
    }
    if (std::ranges::any_of(group.seqs,
                            [&](std::uint64_t seq) { return hook.unjudged.contains(seq); })) {
        hook.wait_deadline = hook.unjudged_deadline;
        // The agent's own leave must not stay queued behind this failure until its next start.
        return conditions_.is_leaving ? Verdict::PassOver : Verdict::Wait;
    }
    const Side side = guard_.side_of_run(only, group.seqs.back(), since);
    if (side != Side::Unknown)
        return side == Side::Large ? Verdict::Run : Verdict::Skip;
    hook.waits_since = since;
    hook.wait_deadline = guard_.wait(only, since, out.looks_up_leader);
    return Verdict::Wait;
}

// Returns true if the agent is stopping, and would probably kill the group's run. The events of the
// stop itself always get their chance, because they would be useless after the next start.
bool Scheduler::would_outlast_agent(TimePoint now, const HookState& hook, std::uint64_t id) const {
    if (!is_stopping() && !conditions_.is_leaving)
        return false;
    Duration longest = hook.run_times.empty() ? Duration() : std::ranges::max(hook.run_times);
    for (const auto& [run, running] : running_)
        if (running.hook == hook.stats.name)
            longest = std::max(longest, now - running.started);
    // The grace begins when the leave ends, which may be at any moment.
    const TimePoint exit = is_stopping() ? exit_at_ : now + stop_grace;
    // A leave also takes this host out of its rings.
    const bool serves_stop =
        hook.queue.serves_stop(id, self_) ||
        (conditions_.is_leaving && hook.queue.group(id).kind == history::Kind::Ring);
    return now + longest * 5 / 4 + run_time_margin > exit && !serves_stop;
}

std::optional<std::uint64_t> Scheduler::next_group(
    HookState& hook, std::uint64_t after, const std::set<std::uint64_t>& passed_over) const {
    if (hook.queue.spec().serf)
        return next_in_handler_order(hook, passed_over);
    // Other events must not use up the time that `leader-lost` needs.
    if (is_stopping() || conditions_.is_leaving) {
        if (const auto id = hook.queue.next_for_demotion(); id && !passed_over.contains(*id))
            return id;
    }
    return hook.queue.next(after);
}

void Scheduler::tick_hook(Timestamp timestamp, const Conditions& conditions, HookState& hook,
                          Actions& out) {
    hook.queue.promote_due(timestamp.monotonic);
    if (hook.stats.unreported > 0 && !hook.resyncing &&
        hook.queue.waiting() <= hook.queue.spec().queue / 2) {
        hook.resyncing = true;
        out.resync.push_back(hook.stats.name);
    }
    hook.wait_deadline = never;
    const TimePoint since = std::min(timestamp.monotonic, std::exchange(hook.waits_since, never));
    if (timestamp.monotonic < hook.backoff_until)
        return;
    hook.backoff_until = TimePoint::min();
    if (hook.is_held(conditions)) {
        hook.wait_deadline = timestamp.monotonic + start_backoff;
        return;
    }
    const CircuitBreaker::State state = hook.breaker.state(timestamp.monotonic);
    const bool trial = state == CircuitBreaker::State::HalfOpen;
    // Each trial takes a different delivery, so one that always fails cannot keep the breaker open.
    DeliveryQueue::GroupId after = trial ? hook.last_trial : 0;
    std::set<DeliveryQueue::GroupId> passed_over;
    // Nothing else starts during a trial. Runs from before the breaker opened may take long and
    // prove nothing, so the trial does not wait for them.
    while (state != CircuitBreaker::State::Open && !(trial && hook.on_trial != 0) &&
           hook.queue.running() < hook.queue.spec().concurrency) {
        const auto id = next_group(hook, after, passed_over);
        if (!id || passed_over.contains(*id) || passed_over.size() == Coordinator::max_examined)
            break;
        const DeliveryQueue::Group& group = hook.queue.group(*id);
        const bool is_shared =
            !group.is_replay && hook.coordinator && hook.coordinator->handles(group.seqs);
        if (is_shared && !hook.coordinator->may_run(group.seqs)) {
            hook.wait_deadline = timestamp.monotonic + Poll::validity;
            passed_over.insert(after = *id);
            continue;
        }
        const Verdict verdict = group.is_replay || is_shared
                                    ? Verdict::Run
                                    : judge_run(timestamp.monotonic, hook, *id, since, out);
        if (verdict == Verdict::Wait)
            break;
        if (verdict == Verdict::PassOver) {
            passed_over.insert(after = *id);
            continue;
        }
        if (verdict == Verdict::Skip) {
            skip(hook, group.seqs, timestamp, out);
            hook.queue.finish(*id);
            continue;
        }
        if (would_outlast_agent(timestamp.monotonic, hook, *id)) {
            hook.wait_deadline = std::min(hook.wait_deadline, timestamp.monotonic + stop_grace);
            passed_over.insert(after = *id);
            continue;
        }
        if (trial)
            hook.last_trial = hook.on_trial = *id;
        hook.queue.mark_running(*id);
        const bool is_extra = timestamp.monotonic < group.retry_at;
        running_[++last_run_] = {hook.stats.name, *id, is_extra, timestamp.monotonic};
        if (is_shared)
            hook.coordinator->on_started(last_run_, group.seqs);
        out.starts.push_back({.run = last_run_,
                              .spec = hook.queue.shared_spec(),
                              .kind = group.kind,
                              .seqs = group.seqs,
                              .attempt = group.attempts + 1,
                              .merge = !group.merged.empty(),
                              .counts_as_attempt = !trial && !is_extra});
    }
}

Scheduler::Actions Scheduler::tick(Timestamp timestamp, const Conditions& conditions) {
    Actions out;
    // Close all batches first, because a skipped event may unblock another handler.
    for (const auto& hook : hooks_) {
        std::vector<std::uint64_t> coalesced;
        hook->queue.admit_replays(timestamp.monotonic, coalesced);
        hook->queue.close_batch(timestamp.monotonic, coalesced);
        skip(*hook, coalesced, timestamp, out);
    }
    update_all(timestamp, conditions);
    guard_.update_lookups();
    for (const auto& hook : hooks_) {
        judge_failures(timestamp, *hook, out);
        if (hook->coordinator)
            hook->coordinator->review();
        collect(timestamp, *hook, out);
        tick_hook(timestamp, conditions, *hook, out);
        if (hook->coordinator)
            hook->coordinator->ask();
        collect(timestamp, *hook, out);
    }
    return out;
}

void Scheduler::handle_failure(Timestamp timestamp, HookState& hook, const Running& run,
                               const RunResult& result, Actions& out) {
    const DeliveryQueue::GroupId id = run.group;
    const Spec& spec = hook.queue.spec();
    const DeliveryQueue::Group& group = hook.queue.group(id);
    const std::vector<std::uint64_t> seqs = group.seqs;
    const CircuitBreaker::State state = hook.breaker.state(timestamp.monotonic);
    const bool counts_as_attempt =
        result.ran && !run.is_extra && state == CircuitBreaker::State::Closed;
    const bool should_log = result.ran || hook.backoff_until == TimePoint::min();
    const bool affects_breaker =
        state == CircuitBreaker::State::HalfOpen ? id == hook.last_trial : !run.is_extra;
    const bool is_early_trial =
        state == CircuitBreaker::State::HalfOpen && hook.breaker.open_until() == TimePoint::min();
    if (!run.is_extra && !is_early_trial)
        hook.reloads = 0;
    if (!result.ran)
        hook.backoff_until = timestamp.monotonic + start_backoff;
    else if (affects_breaker)
        hook.breaker.record_failure(timestamp.monotonic, id);
    hook.stats.failed += result.ran ? 1 : 0;
    hook.stats.last_status = result.status;
    hook.stats.last_why = result.why;
    hook.stats.last_output = result.excerpt;
    hook.stats.is_failing = true;
    std::string warning = fmt::format("hook {}: {}", spec.name, result.why);
    const bool stopped = hook.breaker.state(timestamp.monotonic) == CircuitBreaker::State::Open;
    const unsigned attempts = group.attempts + (counts_as_attempt ? 1 : 0);
    history::DeliveryOutcome outcome{.hook = spec.name,
                                     .type = history::DeliveryOutcome::Type::Retry,
                                     .attempts = attempts,
                                     .status = result.status,
                                     .why = result.why,
                                     .at_ns = timestamp.wall_ns};
    if (seqs.empty()) {
        hook.queue.finish(id);
    } else if (counts_as_attempt && attempts > spec.retries) {
        outcome.type = history::DeliveryOutcome::Type::Dead;
        outcome.output = result.output;
        hook.stats.given_up += seqs.size();
        warning += dead_letter_text(seqs.front(), attempts);
        hook.queue.finish(id);
    } else {
        // An extra attempt leaves the schedule as it was, so that reloads cannot delay a retry.
        const Duration delay = run.is_extra
                                   ? std::max(group.retry_at - timestamp.monotonic, start_backoff)
                                   : retry_delay(std::max(1U, attempts), random_);
        outcome.next_ns = timestamp.wall_ns + delay.count();
        const Duration until_trial =
            stopped ? hook.breaker.open_until() - timestamp.monotonic : Duration::zero();
        warning += fmt::format("; retrying change {} in {}", seqs.front(),
                               seconds_text(std::max(delay, until_trial)));
        hook.queue.postpone(id, timestamp.monotonic + delay, attempts);
    }
    if (should_log) {  // log only the first of several failures to start
        // The log's limit on retries must not suppress a dead letter.
        const bool is_dead = outcome.type == history::DeliveryOutcome::Type::Dead;
        out.warnings.push_back({Notice::Level::Warning, describe_failure(warning, result.excerpt),
                                is_dead ? spec.name + ":dead" : spec.name});
    }
    if (stopped && counts_as_attempt) {
        out.warnings.push_back(
            {Notice::Level::Warning,
             fmt::format("hook {} keeps failing: it is stopped for {}, and its events stay queued",
                         spec.name, seconds_text(hook.breaker.open_until() - timestamp.monotonic)),
             spec.name});
    }
    // The journal needs an update only if the attempt count changed.
    if (!counts_as_attempt)
        return;
    for (const std::uint64_t seq : seqs) {
        outcome.seq = seq;
        out.outcomes.push_back(outcome);
    }
}

Scheduler::Actions Scheduler::on_run_finished(Timestamp timestamp, RunId run,
                                              const RunResult& result) {
    Actions out;
    if (auto letters = abandoned_.extract(run); letters && result.ok && result.ran)
        out.outcomes = std::move(letters.mapped());
    const auto found = running_.find(run);
    if (found == running_.end())
        return out;
    const Running entry = std::move(found->second);
    running_.erase(found);
    HookState* const hook = find(entry.hook);
    MUSTER_ASSERT(hook != nullptr);
    if (result.ran)
        hook->run_times.push_back(timestamp.monotonic - entry.started);
    if (hook->run_times.size() > remembered_runs)
        hook->run_times.pop_front();
    const std::uint64_t given_up = hook->stats.given_up;
    const std::vector<std::uint64_t> seqs = hook->queue.group(entry.group).seqs;
    end_run(timestamp, *hook, entry, result, out);
    hook->cannot_start = !result.ok && !result.ran;
    update(timestamp, *hook);
    if (hook->coordinator) {
        if (hook->stats.given_up > given_up)
            hook->coordinator->on_dead_letters(seqs);
        if (result.ok)  // first, because `debounce` may have merged a later event into the replay
            hook->coordinator->on_replayed(seqs);
        hook->coordinator->on_finished(run, result.ok || hook->stats.given_up > given_up);
    }
    collect(timestamp, *hook, out);
    return out;
}

void Scheduler::end_run(Timestamp timestamp, HookState& hook, const Running& run,
                        const RunResult& result, Actions& out) {
    const DeliveryQueue::GroupId id = run.group;
    if (id == hook.on_trial)
        hook.on_trial = 0;
    // As in Serf, a handler's exit status has no effect. Many exit with 1 for events they ignore.
    const bool is_final = result.ok || (result.ran && hook.queue.spec().serf);
    if (!is_final) {
        handle_failure(timestamp, hook, run, result, out);
        return;
    }
    if (result.ran)
        hook.stats.is_failing = false;
    if (!result.ok) {
        ++hook.stats.failed;
        hook.stats.last_status = result.status;
        hook.stats.last_why = result.why;
        hook.stats.last_output = result.excerpt;
        out.warnings.push_back({Notice::Level::Warning,
                                fmt::format("hook {}: {}", hook.stats.name,
                                            describe_failure(result.why, result.excerpt)),
                                hook.stats.name});
    } else if (result.ran) {
        if (hook.breaker.state(timestamp.monotonic) != CircuitBreaker::State::Closed) {
            out.warnings.push_back({Notice::Level::Warning,
                                    "hook " + hook.stats.name + " recovered", hook.stats.name});
        }
        hook.breaker.record_success();
        hook.last_trial = 0;
        ++hook.stats.done;
    }
    for (const std::uint64_t seq : hook.queue.group(id).seqs) {
        out.outcomes.push_back({.hook = hook.stats.name,
                                .seq = seq,
                                .type = history::DeliveryOutcome::Type::Done,
                                .at_ns = timestamp.wall_ns});
    }
    hook.queue.finish(id);
    if (hook.queue.waiting() == 0)
        hook.restored.clear();
}

// Asks about one hook at a time, so that many hooks cannot crowd out the questions before a call.
Scheduler::Actions Scheduler::survey(TimePoint now, const Line& line) {
    Actions out;
    for (const auto& hook : hooks_)
        if (hook->coordinator && out.questions.empty())
            out.questions = hook->survey.tick(now, line);
    return out;
}

Bytes Scheduler::answer(Timestamp timestamp, const Conditions& conditions, const Bytes& from,
                        BytesView question, Duration uptime, bool is_behind, Actions& out) {
    update_all(timestamp, conditions);
    if (question.starts_with(progress_question)) {
        const std::string name(question.substr(progress_question.size()));
        return encode(has_hook(name) ? progress(timestamp.monotonic, name, uptime, is_behind)
                                     : progress_without_hook(timestamp.monotonic, from, name, out));
    }
    const std::optional<LogMessage> message = decode_log_message(question);
    HookState* const hook = message ? find(message->hook) : nullptr;
    if (hook == nullptr || !hook->coordinator)
        return Bytes(no_such_hook);
    hook->survey.note(timestamp.monotonic, from, /*has_hook=*/true);
    Bytes body = hook->coordinator->answer(from, *message);
    collect(timestamp, *hook, out);
    return body;
}

Progress Scheduler::progress(TimePoint now, const std::string& name, Duration uptime,
                             bool is_behind) const {
    const HookState* const hook = find(name);
    MUSTER_ASSERT(hook != nullptr);
    if (is_stopping() || conditions_.journal_fails || hook->stats.unreported > 0 ||
        hook->cannot_start || hook->is_blocked(conditions_) ||
        hook->breaker.state(now) != CircuitBreaker::State::Closed) {
        return {};
    }
    return {uptime, is_behind ? uptime : now - hook->queue.oldest().value_or(now)};
}

// A host that has removed the hook may have made calls that no other host knows of.
Progress Scheduler::progress_without_hook(TimePoint now, const Bytes& from, const std::string& name,
                                          Actions& out) {
    if (known_hooks_.contains(name) || !is_valid_name(name))
        return presumed_progress;
    if (!conditions_.is_leader)
        return undecided_progress;
    std::vector<std::string> own_hooks;
    for (const auto& hook : hooks_)
        if (hook->coordinator)
            own_hooks.push_back(hook->stats.name);
    return vacancies_.answer(now, conditions_.find_line(), from, name, own_hooks, out.questions);
}

Scheduler::Actions Scheduler::on_reply(Timestamp timestamp, const Conditions& conditions,
                                       const Question& question, const std::optional<Bytes>& body) {
    Actions out;
    update_all(timestamp, conditions);
    if (question.id == Vacancies::question_id) {
        vacancies_.on_reply(timestamp.monotonic, question, body);
    } else if (HookState* const hook = find(question.hook); hook != nullptr && hook->coordinator) {
        if (body && question.body.starts_with(progress_question))
            hook->survey.note_progress(question.member, *body);
        if (body && !question.body.starts_with(progress_question) &&
            !hook->survey.is_overtaken(question) &&
            hook->survey.note(timestamp.monotonic, question.member, *body != no_such_hook)) {
            out.warnings.push_back(missing_hook_warning(question.hook, question.member));
        }
        hook->coordinator->on_reply(question, body);
        collect(timestamp, *hook, out);
    }
    return out;
}

void Scheduler::count_query(const std::string& name, const std::optional<RunResult>& result) {
    HookState* const hook = find(name);
    if (hook == nullptr)
        return;
    if (!result) {
        ++hook->stats.skipped;
    } else if (result->ok) {
        ++hook->stats.done;
    } else {
        ++hook->stats.failed;
        hook->stats.last_status = result->status;
        hook->stats.last_why = result->why;
        hook->stats.last_output.clear();
    }
}

void Scheduler::requeue(TimePoint now, RunId run) {
    abandoned_.erase(run);
    const auto entry = running_.extract(run);
    if (entry.empty())
        return;
    HookState* const hook = find(entry.mapped().hook);
    MUSTER_ASSERT(hook != nullptr);
    const DeliveryQueue::GroupId id = entry.mapped().group;
    if (id == hook->on_trial)
        hook->on_trial = 0;
    if (hook->coordinator)
        hook->coordinator->on_finished(run, /*is_final=*/false);
    if (hook->queue.group(id).seqs.empty())
        hook->queue.finish(id);
    else
        hook->queue.postpone(id, now, hook->queue.group(id).attempts);
}

TimePoint Scheduler::next_deadline(TimePoint now) const {
    TimePoint next = never;
    for (const auto& hook : hooks_) {
        next = std::min(next, hook->queue.next_deadline());
        if (hook->coordinator)
            next = std::min(next, hook->coordinator->next_deadline());
        if (hook->queue.waiting() > 0)
            next = std::min({next, hook->wait_deadline, hook->unjudged_deadline});
        if (now < hook->backoff_until && hook->queue.next())
            next = std::min(next, hook->backoff_until);
        if (hook->breaker.state(now) == CircuitBreaker::State::Open && hook->queue.waiting() > 0)
            next = std::min(next, hook->breaker.open_until());
    }
    return next;
}

void Scheduler::stop_batching(TimePoint now) {
    exit_at_ = now + stop_grace;
    for (const auto& hook : hooks_)
        hook->queue.stop_batching();
}

bool Scheduler::is_busy() const {
    return std::ranges::any_of(hooks_, [this](const auto& hook) {
        const bool checks_quorum = hook->needs_quorum() && guard_.is_looking_up();
        const bool is_free = (hook->wait_deadline == never || checks_quorum) &&
                             hook->backoff_until == TimePoint::min() &&
                             hook->breaker.state(TimePoint::min()) == CircuitBreaker::State::Closed;
        return hook->queue.running() > 0 || (is_free && hook->queue.next()) ||
               (hook->coordinator && hook->coordinator->has_open_questions());
    });
}

bool Scheduler::has_work() const {
    return std::ranges::any_of(hooks_, [](const auto& hook) {
        return hook->queue.waiting() > 0 || (hook->stats.unreported > 0 && !hook->resyncing) ||
               (hook->coordinator && hook->coordinator->has_work());
    });
}

std::vector<HookStatus> Scheduler::status(TimePoint now) const {
    std::vector<HookStatus> all;
    for (const auto& hook : hooks_) {
        HookStatus one = hook->stats;
        one.on = hook->queue.spec().on_text;
        one.waiting = hook->queue.waiting();
        one.running = hook->queue.running();
        one.delays_leader_change = hook->queue.delays_leader_change();
        one.breaker = hook->breaker.state(now);
        if (one.breaker == CircuitBreaker::State::Open)
            one.opens_in = hook->breaker.open_until() - now;
        hook->add_age(now, one);
        if (hook->coordinator) {
            one.waiting_reason = one.waiting > 0 ? hook->coordinator->waiting_reason() : "";
            one.missing_on = hook->survey.hosts_without_hook();
            one.is_withheld = hook->survey.is_withheld();
            one.last_skipped = hook->coordinator->last_skipped();
        }
        if (const TimePoint due = hook->queue.next_deadline();
            one.waiting_reason.empty() && due != never && due > now) {
            one.waiting_reason = "the next retry or delayed call is due in " +
                                 seconds_text(std::max(due - now, one.opens_in));
        }
        all.push_back(std::move(one));
    }
    return all;
}

}  // namespace muster::hooks
