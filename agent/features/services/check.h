// Check is the state machine of one health check. It decides when to run the check, and turns the
// results into "passing" or "failing" (docs/internals/checks.md, "Checks"). Pure.
//
// A check starts as failing by default, and its first result counts at once. After that a polled
// check needs `rise` or `fall` results in a row to change, and any other check needs one.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "agent/features/services/saved_state.h"
#include "agent/features/services/spec.h"
#include "swim/base/random.h"

namespace muster::services {

inline constexpr std::size_t max_output_size = 1024;
// A timeout that is noticed later than this may be due to a stall of this agent.
inline constexpr Duration stall_tolerance = std::chrono::milliseconds(100);
// A process that has timed out gets SIGKILL 2 s later, so it has normally exited after this time.
inline constexpr Duration process_exit_time = std::chrono::seconds(3);
// An agent that is down for longer than this was stopped rather than restarted.
inline constexpr Duration max_restart_time = std::chrono::seconds(30);
// How long a process has to attach again after a restart. Clients retry at least every 2 s.
inline constexpr Duration reattach_grace = std::chrono::seconds(3);

struct CheckResult {
    bool passed = false;
    Bytes output = {};
    // Set only for the runner, if the check follows redirects and the response is one.
    Bytes location = {};
    bool keeps_method = false;  // the redirect's status is 307 or 308
    bool has_no_route = false;
};

// Receives the result of a run, or nullopt if it was stopped at its timeout.
using CheckDone = std::function<void(std::optional<CheckResult>)>;

class Check {
public:
    // A polled check is due at once. Later runs have a random phase, so that hosts that start
    // together do not check together.
    Check(CheckSpec spec, TimePoint now, Random& random);

    // Continues from the previous run of the agent, unless that state has expired. `is_restart` is
    // false if the agent left or is known to have been down for long. Call it before any result.
    void restore(TimePoint now, const SavedInstance& saved, bool is_restart);
    // Applies new settings and keeps the state. REQUIRES: the kind of check is the same.
    void reconfigure(CheckSpec spec, TimePoint now);
    // Makes a new check pass until its first result.
    void presume_passing() { failing_since_.reset(); }

    // Returns true if the caller must run the check now and later call finish().
    bool start_if_due(TimePoint now);
    // Reports that the run has ended. `result` is nullopt if it was stopped at its timeout.
    void finish(TimePoint now, std::optional<CheckResult> result);
    // Records a result from a client.
    void report(TimePoint now, CheckResult result);
    // Records a failure if the run has timed out, or the TTL or reattach_grace has expired.
    void expire(TimePoint now);
    bool has_expired(TimePoint now) const { return now >= deadline_; }
    // A run that needs a process is not due before `processes_from`.
    TimePoint next_run(TimePoint processes_from = TimePoint::min()) const;
    TimePoint next_deadline(TimePoint processes_from = TimePoint::min()) const;

    // The owner's number for the latest run or the current attachment, or 0.
    std::uint64_t ticket() const { return ticket_; }
    void set_ticket(std::uint64_t ticket) { ticket_ = ticket; }

    const CheckSpec& spec() const { return spec_; }
    bool passing() const { return !failing_since_; }
    // Returns nullopt if the check passes. The time is never before the start of the agent.
    const std::optional<TimePoint>& failing_since() const { return failing_since_; }
    // Returns the time of the last result, or nullopt if there is none yet.
    const std::optional<TimePoint>& checked_at() const { return checked_at_; }
    const Bytes& output() const { return output_; }

private:
    void record(TimePoint now, CheckResult result);
    void set_passing(TimePoint now, bool passes);
    Bytes timeout_text() const;

    CheckSpec spec_;
    std::optional<TimePoint> failing_since_;
    std::uint64_t ticket_ = 0;
    unsigned streak_ = 0;  // results in a row that contradict passing()
    std::optional<TimePoint> checked_at_;
    Bytes output_;

    TimePoint next_run_ = never;
    Duration phase_{};            // shortens the first interval
    bool running_ = false;        // stays set after a timeout, until the run has ended
    TimePoint deadline_ = never;  // of the run, the TTL or reattach_grace
    TimePoint exit_deadline_{};   // the next run waits this long for a process that has timed out
    bool excused_ = false;        // the last timeout was ignored because of a stall
};

}  // namespace muster::services
