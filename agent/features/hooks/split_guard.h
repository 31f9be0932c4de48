// SplitGuard keeps hooks with `only = "majority"` or `"quorum"` from acting on the small side of a
// split (docs/internals/hooks.md, "Hooks on the large side"). It judges a failure by the side on
// which the agent inferred it, and every run by the side on which the agent is when it is due. It
// is part of the Scheduler. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>

#include "agent/features/history/change.h"
#include "agent/features/history/outbox.h"
#include "agent/features/hooks/conditions.h"
#include "agent/features/hooks/quorum_check.h"
#include "agent/features/hooks/spec.h"
#include "swim/base/time.h"

namespace muster::hooks {

enum class Side : std::uint8_t { Large, Small, Unknown };

// A healthy member has refuted its suspicion or failure this long after a split has ended.
inline constexpr Duration refutation_time = std::chrono::seconds(3);

// Returns the side on which the agent seems to be. REQUIRES: needs_large_side(only)
Side side_of(Spec::Only only, const Conditions& conditions);

// Returns true if losing contact with other hosts can cause this event.
bool is_failure(const history::Change& change);
bool is_failure(const history::Delivery& delivery);

// Remembers on which side the agent has been. A sample also covers the time since the previous one,
// so a period without samples takes the side on which it ends.
class SideHistory {
public:
    struct Period {
        TimePoint end;
        Side side;
        bool had_suspects;          // at `end`
        TimePoint left_at = never;  // the first sample after `end`, even if that was Unknown
    };

    void record(TimePoint now, Side side, bool has_suspects);
    // Returns Unknown if no sample since `time` was clear, and Large if `time` precedes the
    // history.
    Side at(TimePoint time) const;
    // Returns the small side that the agent had last left at `time`, unless it was on one again.
    std::optional<Period> small_side_before(TimePoint time) const;

private:
    std::deque<Period>::const_iterator period_at(TimePoint time) const;

    TimePoint begin_ = never;
    std::deque<Period> periods_;
};

// The methods that take `only` require needs_large_side(only).
class SplitGuard {
public:
    static constexpr Duration max_wait = std::chrono::seconds(60);

    // Call soon after each event, even if the journal cannot store it yet, and before the methods
    // below.
    void observe(TimePoint now, const Conditions& conditions);

    // Returns true if observe() must be called even without an event.
    bool needs_samples() const { return conditions_.has_suspects || is_starting(); }

    // A failure that the agent has inferred at `time`.
    struct Failure {
        Bytes member;
        TimePoint time;
        bool is_verdict = false;    // it is the member's own failure, and not a consequence
        bool is_unreached = false;  // the member has not responded since this agent started
        // Set for a service-down. Only a service-up refutes that, because the member can return
        // without the service.
        Bytes instance = {};
        bool is_up_again = false;
        bool may_be_refuted = false;
        bool had_break = false;       // the agent has not been sure of the large side all along
        TimePoint refute_by = never;  // `never` while the agent is not on the large side
    };

    // Returns the side on which the agent inferred a queued failure, or Small if the member has
    // refuted a doubtful one. Call until it returns Large or Small.
    Side judge(Spec::Only only, Failure& failure) const;
    // Returns true if the agent had no quorum at `time`, or if a suspicion from without one may
    // have expired then. This is for hooks that do not wait for judge().
    bool lacked_quorum(TimePoint time) const;
    // Returns the side for the run of delivery `seq`, which has been waiting since `since`.
    Side side_of_run(Spec::Only only, std::uint64_t seq, TimePoint since) const;
    // Returns when to ask again after judge() or side_of_run() has returned Unknown.
    // `since` is when that wait began. Sets `looks_up_leader` if the caller must start a lookup
    // now.
    [[nodiscard]] TimePoint wait(Spec::Only only, TimePoint since, bool& looks_up_leader);

    // The lookups of a non-voter. Call update_lookups() once in each tick, after observe().
    void on_delivery(std::uint64_t seq) { quorum_check_.on_delivery(seq); }
    void update_lookups();
    bool is_looking_up() const { return quorum_check_.is_running(); }

private:
    bool is_starting() const { return starting_until_ && now_ < *starting_until_; }
    bool is_quorum_proven() const;  // so that a lookup would add nothing
    const SideHistory& sides(Spec::Only only) const;
    Side side_of_failure(Spec::Only only, TimePoint time) const;
    TimePoint held_until(Spec::Only only, const Failure& failure) const;

    TimePoint now_{};
    Conditions conditions_;
    std::optional<TimePoint> starting_until_;
    TimePoint checked_at_ = TimePoint::min();  // when it last checked whether it is cut off
    SideHistory by_members_;
    SideHistory by_voters_;
    QuorumCheck quorum_check_;
};

}  // namespace muster::hooks
