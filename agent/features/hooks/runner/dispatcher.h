// Dispatcher runs hooks. It takes deliveries from the journal, lets the Scheduler choose which to
// run, starts the processes and writes the outcomes back. Queries bypass the journal and the
// Scheduler.
//
// It never blocks. A hook that hangs, floods its output or forks occupies only its own slot.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "agent/features/history/member_snapshot.h"
#include "agent/features/history/outbox.h"
#include "agent/features/hooks/down_repeats.h"
#include "agent/features/hooks/filter.h"
#include "agent/features/hooks/invocation.h"
#include "agent/features/hooks/open_query.h"
#include "agent/features/hooks/runner/overtaken_letters.h"
#include "agent/features/hooks/runner/removed_letters.h"
#include "agent/features/hooks/runner/user_launcher.h"
#include "agent/features/hooks/scheduler.h"
#include "agent/features/hooks/spec.h"
#include "agent/platform/os/clock.h"
#include "agent/platform/process/process_pool.h"
#include "agent/storage/journal/journal.h"
#include "swim/base/notice.h"
#include "swim/base/result.h"

namespace muster::hooks {

class Dispatcher {
public:
    // Callbacks into the agent.
    struct Dependencies {
        std::function<Caller()> caller;
        std::function<Conditions()> conditions;
        std::function<history::MemberSnapshot()> members;
        std::function<Result<void>(cluster::QueryHandle, const Bytes&)> respond;
        std::function<void(cluster::QueryHandle, const cluster::QueryOutcome&)> decline;
        LogFn log;
        // Returns the instances as a hook would list them.
        std::function<std::shared_ptr<const services::Catalog>()> catalog = [] {
            return std::make_shared<const services::Catalog>();
        };
        // Makes a remote call. on_reply() must be called once, and not during this call.
        std::function<void(const Question&)> ask = {};
        // Asks the voters for the leader. The answer must not arrive during this call.
        std::function<void()> look_up_leader = [] {};
    };
    Dispatcher(os::Clock& clock, journal::Journal& journal, Dependencies deps, std::uint64_t seed);
    ~Dispatcher();

    // Configures the hooks and loads their pending deliveries. An error is fatal to startup. Call
    // once, after the journal is open.
    Result<void> open(const std::vector<Spec>& specs);
    // Replaces the set of hooks. Nothing is run again, and the pending deliveries of removed hooks
    // become dead letters. If a regex is invalid, returns an error and changes nothing.
    Result<void> configure(const std::vector<Spec>& specs);
    // Returns each hook's filter, or the error that configure() would return. Changes nothing.
    Result<std::vector<Filter>> compile_filters(const std::vector<Spec>& specs) const;
    // Returns a human-readable description of each change that configure() would make.
    std::vector<std::string> describe_changes(const std::vector<Spec>& specs) const;
    // Call on_readable() when this descriptor is readable.
    int descriptor() const { return processes_.descriptor(); }
    void on_readable();
    // Starts the hooks with `user`. Give it a setup after open() and before each configure(), and
    // call on_runner_readable() when its descriptor is readable.
    UserLauncher& user_launcher() { return user_launcher_; }
    void on_runner_readable();
    void tick(TimePoint now);
    TimePoint next_deadline() const;
    // Returns true if a hook may run for `change` once the journal has written it.
    bool awaits(const history::Change& change) const;
    // Returns true if a hook is running or about to run.
    bool is_busy() const;
    // Stops waiting for batches to fill. Call when the stop_grace of a stopping agent begins.
    void stop_batching();
    // Stops starting hooks. The destructor kills those still running, and they run again after the
    // next start. Those at a runner continue.
    void finish();

    // Runs the hooks that match `query` and sends their output as the response. If none responds,
    // declines the query. `has_client` is true if an API client may respond too.
    void handle_query(const cluster::IncomingQuery& query, bool has_client = false);

    // See the Scheduler's methods of the same names.
    Bytes answer(const Bytes& from, BytesView question, Duration uptime);
    void on_reply(const Question& question, const std::optional<Bytes>& body);

    // ---- operator commands ----
    std::vector<HookStatus> status() const;
    // Returns the number of dead letters of each hook that has any, and is no longer configured.
    std::map<std::string, std::size_t> removed_hooks() const { return removed_.counts(specs_); }
    const std::vector<Spec>& specs() const { return specs_; }
    // Returns why the pending deliveries cannot be loaded, or an empty string. No hook runs for an
    // event until they are.
    const std::string& load_error() const { return load_error_; }
    // Runs a hook once with a synthetic event, ignoring its filters and limits.
    void test(const std::string& name, const std::function<void(const Result<HookTest>&)>& done);
    // replay() queues a dead letter again. drop() discards a dead letter or a pending delivery.
    void replay(const std::string& hook, std::uint64_t seq);
    void drop(const std::string& hook, std::uint64_t seq);

private:
    struct Hook {
        std::shared_ptr<const Spec> spec;
        Filter filter;
        std::size_t running_queries = 0;
        bool logged_unmatched = false;
    };
    // A skip counts against the query only if the hook `is_required`.
    void run_query_hook(Hook& hook, const std::shared_ptr<OpenQuery>& open, bool is_required);
    void on_query_hook_finished(const std::string& name, OpenQuery& open, RunResult result);
    void report_progress(TimePoint now);
    void decline_if_unanswered(const OpenQuery& open) const;
    void load();
    void read_call_history(const journal::Journal::Callback<history::CallHistory>& done);
    void on_load_failed(const Error& error);
    void on_loaded(const history::CallHistory& calls,
                   const std::vector<history::Delivery>& waiting);
    void on_journal_write(const history::AppendResult& written);
    void apply(Scheduler::Actions actions);
    void start_pending();
    void queue_repeats(const services::Catalog& catalog);
    std::vector<history::Change> filter_changes(const Scheduler::Start& start,
                                                std::vector<history::Change> changes);
    void record_attempts(const Scheduler::Start& start, unsigned attempts);
    void prepare_call(const Scheduler::Start& start, std::vector<history::Change> changes);
    void add_members(const Scheduler::Start& start, Call call);
    void invoke(const Scheduler::Start& start, Call call);
    void requeue(const Scheduler::Start& start);
    void on_start_failed(const Scheduler::Start& start, const std::string& why);
    void on_run_finished(Scheduler::RunId run, const RunResult& result);
    Result<void> run(const Spec& spec, RunRequest request, process::ProcessPool::Done done);
    Timestamp timestamp() const;
    Conditions conditions() const;

    os::Clock& clock_;
    journal::Journal& journal_;
    const Dependencies deps_;
    Scheduler scheduler_;
    OvertakenLetters overtaken_{journal_};
    RemovedLetters removed_{journal_, deps_.log};
    DownRepeats repeats_;
    TimePoint repeats_due_ = never;
    TimePoint next_survey_ = TimePoint::min();  // not a deadline: probes cause enough ticks
    process::ProcessPool processes_;
    UserLauncher user_launcher_{processes_, deps_.log};
    std::deque<Scheduler::Start> starts_;  // runs whose changes are not yet read
    std::size_t pending_reads_ = 0;
    bool starting_ = false;
    std::vector<Spec> specs_;
    std::map<std::string, Hook> hooks_;
    enum class Loading : std::uint8_t { Needed, InProgress, Done } loading_ = Loading::Needed;
    std::string load_error_;
    std::vector<history::Delivery> written_while_loading_;
    std::multimap<TimePoint, std::weak_ptr<OpenQuery>> progress_reports_;  // by when they are due
    std::string journal_id_;
    bool finished_ = false;
};

}  // namespace muster::hooks
