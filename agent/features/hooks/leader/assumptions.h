// Assumptions fills a hook's call log with what is older than the hook. Pure.
//
// A hook that is new, renamed or widened gets no earlier events, so each host *assumes* that what
// its journal has recorded needs no call. No host has made such a call, so one rule limits it: an
// assumption excuses only a host that learns of an old change late. It never excuses a change that
// this host has seen happen, or has tried to report.
#pragma once

#include <cstdint>
#include <map>

#include "agent/features/hooks/conditions.h"
#include "agent/features/hooks/leader/backlog.h"
#include "agent/features/hooks/leader/call_log.h"
#include "agent/features/hooks/leader/messages.h"

namespace muster::hooks {

class Assumptions {
public:
    // Gossip usually brings a change to all hosts within this time.
    static constexpr Duration gossip_time = std::chrono::seconds(3);

    // `log` must outlive this object.
    Assumptions(CallLog& log, Bytes self) : log_(log), self_(std::move(self)) {}
    Assumptions(const Assumptions&) = delete;
    Assumptions& operator=(const Assumptions&) = delete;

    // Call before each other input.
    void update(Timestamp now, Duration uptime);

    // Call begin_load() when the hook is loaded, and then seed() for each change of
    // CallHistory::current that is not queued.
    void begin_load() { seeds_.clear(); }
    void seed(const history::Change& recorded, const Observation& seen, bool is_selected);

    // Ends an assumption that a new change disproves. Returns the value of Item::may_be_old.
    // `is_first` is false if an earlier change of the subject is queued.
    bool on_observed(const history::Change& change, const Observation& seen, bool is_first);
    // Call for an item of the previous run. See Coordinator::restore() for `has_tried`.
    void on_restored(Backlog::Item& item, bool has_tried) const;

    // Returns the value of Report::assumed_for.
    Duration age_of(std::uint64_t subject) const;
    // Returns true if another host's assumption excuses this host from the call.
    bool excuses(const Report& report, const Backlog::Item& item) const;

private:
    // An assumed user event is only here, because its entry in the call log would mean a call.
    struct Seed {
        std::int64_t wall_ns = 0;  // of the recorded change
        bool is_user_event = false;
        bool is_stale = false;  // it was assumed before this agent had seen its cluster again
    };

    CallLog& log_;
    const Bytes self_;
    Timestamp now_;
    Duration uptime_{};
    std::map<std::uint64_t, Seed> seeds_;  // by subject
};

}  // namespace muster::hooks
