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
#include <optional>
#include <string>
#include <vector>

#include "agent/history/member_snapshot.h"
#include "agent/history/outbox.h"
#include "agent/hooks/filter.h"
#include "agent/hooks/invocation.h"
#include "agent/hooks/runner/process_pool.h"
#include "agent/hooks/scheduler.h"
#include "agent/hooks/spec.h"
#include "agent/os/clock.h"
#include "swim/base/notice.h"
#include "swim/base/result.h"
#include "agent/journal/journal.h"

namespace muster {

class Hooking {
public:
    // Callbacks into the agent.
    struct Surroundings {
        std::function<hooks::Caller()> caller;
        std::function<hooks::Conditions()> conditions;
        std::function<history::View()> members;
        std::function<std::optional<Error>(cluster::QueryHandle, const Bytes&)> respond;
        std::function<void(Notice::Level level, const std::string& text)> say;
        std::function<void()> changed;  // next_deadline() may have changed
    };
    Hooking(net::Clock& clock, Journaling& journaling, Surroundings surroundings,
            std::uint64_t seed);
    ~Hooking();

    // Configures the hooks and loads their pending deliveries. An error is fatal to startup. Call
    // once, after the journal is open.
    std::optional<Error> open(const std::vector<hooks::Spec>& specs);
    // Replaces the set of hooks. Nothing is run again, and the pending deliveries of removed hooks
    // are discarded. If a regex is invalid, returns an error and changes nothing.
    std::optional<Error> configure(const std::vector<hooks::Spec>& specs);
    // Returns a human-readable description of each change that configure() would make.
    std::vector<std::string> changes(const std::vector<hooks::Spec>& specs) const;
    // Call on_readable() when this descriptor is readable.
    int descriptor() const { return runs_.descriptor(); }
    void serve();
    void turn(TimePoint now);
    TimePoint next_deadline() const;
    // Returns true if a hook is running or about to run.
    bool is_busy() const;
    // Stops waiting for batches to fill. Call when the agent is shutting down.
    void hurry();
    // Stops starting hooks. The destructor kills those still running, and they run again after the
    // next start.
    void finish();

    // Runs the hooks that match `query` and sends their output as the response.
    void hear(const cluster::HeardQuery& query);

    // ---- operator commands ----
    std::vector<hooks::HookStatus> status() const;
    const std::vector<hooks::Spec>& specs() const { return specs_; }
    // Runs a hook once with a synthetic event, ignoring its filters and limits.
    void test(const std::string& name,
              const std::function<void(const Result<hooks::HookTest>&)>& done);
    // replay() queues a dead letter again. drop() discards a dead letter or a pending delivery.
    void replay(const std::string& hook, std::uint64_t seq);
    void drop(const std::string& hook, std::uint64_t seq);

private:
    struct Hook {
        std::shared_ptr<const hooks::Spec> spec;
        hooks::Filter filter;
        std::size_t answering = 0;
        bool has_said_unwanted = false;
    };
    void load();
    void loaded(const std::vector<journal::Delivery>& waiting);
    void put(const journal::Put& what);
    void take(hooks::Desk::Turn turn);
    void begin_next();
    std::vector<history::Change> still_wanted(const hooks::Desk::Start& start,
                                              std::vector<history::Change> changes);
    void call(const hooks::Desk::Start& start, std::vector<history::Change> changes);
    void ended(hooks::Desk::RunId run, const hooks::RunEnd& end);
    hooks::Given made_up(const hooks::Spec& spec, const hooks::Caller& caller) const;
    std::optional<Error> run(const hooks::Spec& spec, hooks::Given given, Duration timeout,
                             hooks::Runs::Done done);
    hooks::Desk::Moment moment() const;

    net::Clock& clock_;
    Journaling& journaling_;
    const Surroundings surroundings_;
    hooks::Desk desk_;
    hooks::Runs runs_;
    std::deque<hooks::Desk::Start> starts_;  // runs whose changes are not yet read
    std::size_t reading_ = 0;
    bool beginning_ = false;
    std::vector<hooks::Spec> specs_;
    std::map<std::string, Hook> hooks_;
    enum class Loading : std::uint8_t { Wanted, Asked, Done } loading_ = Loading::Wanted;
    std::vector<journal::Delivery> early_;
    std::string journal_id_;
    bool finished_ = false;
};

}  // namespace muster
