// Scheduler decides which hook runs when. It handles ordering, concurrency, batching, retries and
// dead letters. Pure: it knows deliveries by sequence number, and the caller reports each run's
// result.
//
// Invariants, per hook:
// - Deliveries with the same subject run in sequence order, also within a call. They never overlap
//   unless they are in the same call.
// - A delivery that waits for a retry blocks only deliveries with the same subject, and a resync.
// - At most Spec::concurrency calls run at once.
// - Every added delivery is still pending, was dropped, or got exactly one final outcome (Done or
//   Dead).
// - Only a crash undoes an outcome. The delivery then runs again.
//
// Across Serf handlers, the events about one member run in sequence order.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/features/history/outbox.h"
#include "agent/features/hooks/circuit_breaker.h"
#include "agent/features/hooks/conditions.h"
#include "agent/features/hooks/leader/messages.h"
#include "agent/features/hooks/leader/vacancy.h"
#include "agent/features/hooks/spec.h"
#include "agent/features/hooks/split_guard.h"
#include "swim/base/notice.h"
#include "swim/base/random.h"
#include "swim/base/time.h"

namespace muster::hooks {

// The result of `muster hooks test`.
struct HookTest {
    int status = 0;
    std::string why;           // empty on success
    Bytes output;              // the tail of the output
    std::string warning = {};  // see unmatched_filter_warning()
};

// Returns whether `only` allows a run right now. Used for queries, which cannot wait for a leader.
bool may_run(Spec::Only only, const Conditions& conditions);

// The result of one run.
struct RunResult {
    bool ok = false;
    // False if no process was started. With `ok`, no deliveries were left to run. Without it,
    // starting failed, which does not count against the hook.
    bool ran = true;
    int status = 0;
    std::string why = {};  // human-readable; empty if ok
    Bytes output = {};
    Bytes excerpt = {};  // of a failed run's output: its end, on one line and without secrets
};

struct HookStatus {
    std::string name;
    std::string on;
    std::size_t dead = 0;     // current dead letters; filled in from the journal, not by Scheduler
    std::size_t waiting = 0;  // includes running deliveries
    std::size_t running = 0;
    std::uint64_t done = 0;      // successful runs since the agent started
    std::uint64_t failed = 0;    // failed runs
    std::uint64_t given_up = 0;  // deliveries moved to the dead letters
    // Deliveries rejected by Spec::only, superseded by a later event, or not matching after a
    // reload.
    std::uint64_t skipped = 0;
    std::uint64_t lost = 0;        // events dropped because the queue was full
    std::uint64_t unreported = 0;  // lost events not yet reported to the hook
    CircuitBreaker::State breaker = CircuitBreaker::State::Closed;
    Duration opens_in{};     // time until an open breaker allows a trial
    Duration oldest{};       // age of the oldest pending event
    int last_status = 0;     // exit status of the last failed run
    std::string last_why;    // empty if no run has failed
    Bytes last_output = {};  // see RunResult::excerpt; never that of a query
    // Sentences about what the oldest event waits for, and the last one left to other hosts.
    std::string waiting_reason = {};
    std::string last_skipped = {};
    std::string blocked_reason = {};     // why a hook with `user` cannot run; not set by Scheduler
    std::size_t overtaken = 0;           // those of `dead` that a later event has overtaken
    std::vector<Bytes> missing_on = {};  // see Survey
    bool delays_leader_change = false;   // such an event waits behind a run that has failed
    bool is_failing = false;             // the last run for an event did not deliver it
    // The part of `oldest` that is not the hook's fault, because the agent may have been down.
    Duration downtime{};
    bool is_withheld = false;  // see Survey::is_withheld()
};

class Scheduler {
public:
    using RunId = std::uint64_t;
    // A request to run a hook for the changes in `seqs`, which all have the same kind once merged.
    struct Start {
        RunId run = 0;
        std::shared_ptr<const Spec> spec;
        history::Kind kind{};
        std::vector<std::uint64_t> seqs;  // never empty
        unsigned attempt = 1;
        bool merge = false;  // pass the changes through net_changes()
        // The caller must store `attempt` before it starts the process. False for a trial run, and
        // for a retry that a reload has brought forward.
        bool counts_as_attempt = true;
    };
    struct Actions {
        std::vector<Start> starts;
        std::vector<history::DeliveryOutcome> outcomes;  // to be written to the journal
        std::vector<std::string> resync;                 // hooks to notify of lost events
        std::vector<Notice> warnings;                    // to be logged
        std::vector<history::CallLogWrite> call_log;     // to be written with the outcomes
        std::vector<Question> questions;                 // report each end to on_reply()
        bool looks_up_leader = false;  // submit an election::QueryLeader to the node
    };

    // `seed` seeds the retry jitter.
    explicit Scheduler(std::uint64_t seed);
    ~Scheduler();

    // Replaces the set of hooks. A hook whose name is unchanged keeps its pending deliveries. Those
    // of removed hooks are left to the journal. Runs in progress continue. Waiting retries and a
    // paused hook get an extra attempt at once. `self` is this agent's name. REQUIRES: the filters
    // compile.
    void configure(const std::vector<Spec>& specs, const Bytes& self = {});
    // Takes the names of the hooks that this agent had in its earlier runs.
    void remember_hooks(const std::set<std::string>& names) { known_hooks_.insert_range(names); }
    // Loads the call logs, and adds the deliveries of the previous run. After a reload, pass none.
    [[nodiscard]] Actions restore(Timestamp timestamp, const Conditions& conditions,
                                  const history::CallHistory& history,
                                  const std::vector<history::Delivery>& waiting);
    // Takes the deliveries, losses and changes of one write to the journal.
    [[nodiscard]] Actions on_written(Timestamp timestamp, const Conditions& conditions,
                                     const history::AppendResult& written);

    // Adds a delivery, or ignores it if the hook is unknown. Deliveries must be added in sequence
    // order. Appends an outcome to `out` for each delivery that this one supersedes. A delivery
    // whose last allowed attempt was interrupted by the agent's exit becomes a dead letter.
    void add(Timestamp timestamp, const history::Delivery& delivery, Actions& out);
    // Sets how many events the hook has lost to a full queue since its last resync. The count is 0
    // once the resync has been queued.
    void set_lost_count(const std::string& name, std::uint64_t lost);
    // Removes a delivery at the operator's request.
    void drop(const std::string& name, std::uint64_t seq);

    // Removes `seqs` from a started run and marks them as done.
    [[nodiscard]] Actions skip_deliveries(Timestamp timestamp, RunId run,
                                          const std::vector<std::uint64_t>& seqs);

    // Notes the side on which the agent is. Call after each input while watches_side(), or while
    // the journal has changes that it has not written. The methods that take Conditions do this
    // too.
    void observe(TimePoint now, const Conditions& conditions) { guard_.observe(now, conditions); }
    bool watches_side() const;
    // Returns true if the change is a failure that this agent inferred without a quorum.
    bool lacked_quorum(const history::Change& change) const;

    [[nodiscard]] Actions tick(Timestamp timestamp, const Conditions& conditions);
    [[nodiscard]] Actions on_run_finished(Timestamp timestamp, RunId run, const RunResult& result);
    // Asks the line whether it has the hooks on the leader. Call about every second, also when
    // idle.
    [[nodiscard]] Actions survey(TimePoint now, const Line& line);
    // Answers another host's Question. `uptime` is how long this agent has been a member, and
    // `is_behind` is true if the journal has changes that on_written() has not seen.
    Bytes answer(Timestamp timestamp, const Conditions& conditions, const Bytes& from,
                 BytesView question, Duration uptime, bool is_behind, Actions& out);
    // `body` is nullopt if the host was not reached. An answer in an unknown format may be empty.
    [[nodiscard]] Actions on_reply(Timestamp timestamp, const Conditions& conditions,
                                   const Question& question, const std::optional<Bytes>& body);
    // Counts a run for a query, or a skip if `result` is nullopt. It does not affect the breaker.
    void count_query(const std::string& name, const std::optional<RunResult>& result);
    // Takes back a run that was not started. It keeps its place in the order and its attempt count.
    void requeue(TimePoint now, RunId run);
    TimePoint next_deadline(TimePoint now) const;
    // Stops waiting for batches to fill, and leaves shared events to other hosts. Call when the
    // stop_grace of a stopping agent begins.
    void stop_batching(TimePoint now);
    bool is_busy() const;   // a hook is running, could start now, or is talking to other hosts
    bool has_work() const;  // a delivery or a resync is pending

    std::vector<HookStatus> status(TimePoint now) const;
    bool has_hook(const std::string& hook) const;
    // Returns true if a service event of `member` is waiting or running for the hook.
    bool has_service_event(const std::string& hook, const Bytes& member) const;

private:
    struct HookState;
    struct Running {
        std::string hook;
        std::uint64_t group;
        bool is_extra;  // a reload has caused it before the group's retry was due
        TimePoint started;
    };
    HookState* find(const std::string& hook) const;
    void abandon_runs(const HookState& hook);
    static void skip(HookState& hook, const std::vector<std::uint64_t>& seqs, Timestamp timestamp,
                     Actions& out);
    void update(Timestamp timestamp, HookState& hook) const;
    void update_all(Timestamp timestamp, const Conditions& conditions);
    static void collect(Timestamp timestamp, HookState& hook, Actions& out);
    Progress progress(TimePoint now, const std::string& name, Duration uptime,
                      bool is_behind) const;
    Progress progress_without_hook(TimePoint now, const Bytes& from, const std::string& name,
                                   Actions& out);
    void end_run(Timestamp timestamp, HookState& hook, const Running& run, const RunResult& result,
                 Actions& out);
    void handle_failure(Timestamp timestamp, HookState& hook, const Running& run,
                        const RunResult& result, Actions& out);
    std::optional<std::uint64_t> next_in_handler_order(
        HookState& handler, const std::set<std::uint64_t>& passed_over) const;
    void judge_failures(Timestamp timestamp, HookState& hook, Actions& out);
    enum class Verdict : std::uint8_t { Run, Wait, PassOver, Skip };
    Verdict judge_run(TimePoint now, HookState& hook, std::uint64_t id, TimePoint since,
                      Actions& out);
    bool would_outlast_agent(TimePoint now, const HookState& hook, std::uint64_t id) const;
    std::optional<std::uint64_t> next_group(HookState& hook, std::uint64_t after,
                                            const std::set<std::uint64_t>& passed_over) const;
    bool is_stopping() const { return exit_at_ != never; }
    void tick_hook(Timestamp timestamp, const Conditions& conditions, HookState& hook,
                   Actions& out);

    std::vector<std::unique_ptr<HookState>> hooks_;
    std::map<RunId, Running> running_;
    // The runs of removed hooks, with the outcomes that drop their dead letters after a success.
    std::map<RunId, std::vector<history::DeliveryOutcome>> abandoned_;
    RunId last_run_ = 0;
    Conditions conditions_;  // the latest
    TimePoint lacked_view_at_ = TimePoint::min();
    SplitGuard guard_;
    std::set<std::string> known_hooks_;  // all that this agent has or has had
    Vacancies vacancies_;
    Bytes self_;
    TimePoint exit_at_ = never;  // when a stopping agent kills its hooks
    Random random_;
};

// Returns the delay after `attempts` failed attempts: 1 s, 4 s, 16 s, 64 s, 256 s, then 300 s, each
// with 25% jitter.
Duration retry_delay(unsigned attempts, Random& random);

inline std::string seconds_text(Duration duration) {
    return std::to_string(std::chrono::ceil<std::chrono::seconds>(duration).count()) + " s";
}

}  // namespace muster::hooks
