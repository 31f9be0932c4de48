// PushPullScheduler decides when each push/pull other than a join starts
// (docs/internals/detection.md, "Scheduling push/pulls"). There are four kinds:
//
//     periodic   at a fixed, random phase of the interval
//     early      gossip has probably missed updates; with jitter and backoff
//     repair     a peer has broadcasts that it could not send by UDP (swim/repair.h)
//     direct     with a member that has just answered after an absence; in the order requested
//
// One runs at a time, but a peer that does not respond delays the next only briefly. All waits grow
// with the member table, because a push/pull does too, and with the slowdown. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "swim/base/random.h"
#include "swim/config.h"
#include "swim/member_table.h"
#include "swim/slowdown.h"

namespace muster::swim {

class PushPullScheduler {
public:
    enum class Kind : std::uint8_t { Periodic, Early, Repair, Direct };
    struct Task {
        Kind kind = Kind::Periodic;
        // Only for Direct. The others use a random member.
        Endpoint peer = {};
        Bytes name = {};  // the member that the push/pull should bring back; may be empty
        bool join = false;
        bool is_repeat = false;
    };
    // What a push/pull changed in the member table.
    struct Changes {
        std::size_t arrivals = 0;
        std::size_t updates = 0;
    };

    PushPullScheduler(const Config& config, const MemberTable& table, const Slowdown& slowdown,
                      Random& random)
        : config_(config), table_(table), slowdown_(slowdown), random_(random) {}

    void start(TimePoint now);

    // Requests an early push/pull, no sooner than one gossip interval from now.
    void request_early(TimePoint now);
    // Requests one within a tenth of the interval, regardless of the backoff.
    void request_retry(TimePoint now);
    // Queues a direct push/pull, unless the same one is waiting.
    void request_direct(TimePoint now, Task task);
    // Returns true if a push/pull for a repair may start now. The caller must then start it.
    bool begin_repair(TimePoint now);

    // Follows the size of the table. Requests an early push/pull when many members have arrived in
    // quick succession, as in a mass start or a healed partition. Call after every input.
    void observe_table(TimePoint now);
    // Does not count the members that are live now as arrivals.
    void ignore_arrivals() { live_ = table_.live(); }

    // Returns the push/pull that the caller must start now, if any.
    std::optional<Task> next(TimePoint now);
    TimePoint next_deadline() const;
    // Reports the end of a push/pull that next() or begin_repair() allowed.
    void finished(TimePoint now, Kind kind, Changes changes);
    // Drops the waiting direct push/pulls whose members are live, after one that has succeeded.
    // Only a join replaces a join.
    void drop_satisfied(bool was_join);

private:
    bool is_enabled() const { return config_.push_pull_interval > Duration::zero(); }
    Duration spacing() const;
    TimePoint periodic_due() const;
    void begin(TimePoint now);

    const Config& config_;
    const MemberTable& table_;
    const Slowdown& slowdown_;
    Random& random_;

    TimePoint busy_until_{};  // no push/pull starts before this time

    TimePoint period_start_ = never;
    std::uint32_t phase_ = 0;  // where in each period the push/pull starts, out of phase_steps
    Duration period_{};
    std::size_t table_size_ = 0;  // for which period_ was computed

    TimePoint early_due_ = never;
    TimePoint last_early_{};
    TimePoint last_request_{};
    unsigned doublings_ = 0;  // of the gap between early push/pulls

    std::size_t live_ = 1;      // live members at the last count, including this node
    std::size_t arrivals_ = 0;  // in the current burst
    TimePoint last_arrival_{};

    TimePoint next_repair_{};
    std::deque<Task> direct_;
};

}  // namespace muster::swim
