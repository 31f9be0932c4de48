// ReconnectList schedules reconnect attempts to members that failed without leaving. It tries
// each often for ten minutes, and then every retry_max until forget_after. By then the node's
// Search looks for it too (docs/internals/detection.md, "Reconnecting").
//
// The list is separate from the wire table, which forgets a dead member within seconds. A dead
// entry kept there would make peers suspect the member after it restarts. An attempt is a ping that
// names the member. The address may belong to another cluster by now, and only a node with that
// name responds.
//
// Invariants: attempts are at least reconnect_spacing apart. Subject to that, each member is tried
// at least every retry_max. Pure. Randomness is used only for jitter.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "agent/core/cluster/config.h"
#include "swim/base/bytes.h"
#include "swim/base/endpoint.h"
#include "swim/base/random.h"
#include "swim/base/time.h"

namespace muster::cluster {

// Up to this many live members, a failed member is retried every retry_first for
// eager_retry_period.
inline constexpr std::size_t max_eager_members = 16;
inline constexpr Duration eager_retry_period = std::chrono::minutes(10);
// The shortest time between two attempts.
inline constexpr Duration reconnect_spacing = std::chrono::milliseconds(100);

// A member to ping by name.
struct ReconnectAttempt {
    Bytes name;
    Endpoint endpoint;
};

class ReconnectList {
public:
    ReconnectList(const Config& config, Random random);
    ReconnectList(ReconnectList&&) = default;
    ReconnectList& operator=(ReconnectList&&) = default;

    // Adds a member that has just failed. If it is already listed, resets its address and schedule.
    void add(TimePoint now, BytesView name, const Endpoint& endpoint);
    // Adds a member from the snapshot that failed, or was last seen, at time `failed`.
    void restore(TimePoint now, BytesView name, const Endpoint& endpoint, TimePoint failed);
    // Schedules an attempt for every listed member within one to two seconds.
    void expedite(TimePoint now);
    // Removes a member that is alive again, has left or was pruned.
    void forget(BytesView name);
    // Sets the number of live members, including the local node. Retry intervals scale with it.
    void set_alive_count(TimePoint now, std::size_t alive);
    void set_cut_off(bool is_cut_off);

    // Returns the attempt that is due, or nullopt if none is due. The member stays listed until
    // SWIM reports it alive.
    std::optional<ReconnectAttempt> next(TimePoint now);
    // Returns when to call next().
    TimePoint next_deadline() const;

    // Returns the members evicted since the last call, because forget_after passed or the list was
    // full.
    std::vector<Bytes> take_evicted() { return std::exchange(evicted_, {}); }

    std::size_t size() const { return entries_.size(); }
    bool contains(BytesView name) const { return entries_.contains(name); }
    // Returns the largest number of listed members that failed within any 24 hours. This
    // distinguishes a partition, which loses many members at once, from the gradual replacement of
    // hosts.
    std::size_t max_failures_per_day() const;
    // Calls visit(name, endpoint, failed) for each listed member.
    template <class Visit>
    void for_each(Visit visit) const {
        for (const auto& [name, entry] : entries_)
            visit(name, entry.endpoint, entry.failed);
    }

private:
    struct Entry {
        Endpoint endpoint;
        TimePoint failed;                 // the entry is evicted forget_after later
        TimePoint last;                   // when it was added or last tried
        std::uint16_t jitter = 0;         // see apply_jitter()
        TimePoint expedited_due = never;  // upper bound for `due`, set by expedite()
        TimePoint due;
    };
    using Entries = std::map<Bytes, Entry, std::less<>>;

    Duration interval(const Entry& entry) const;
    Entries::iterator choose(TimePoint now);
    void schedule(Entries::value_type& item);
    void drop(Entries::iterator position);
    void evict(Entries::iterator position);

    Config config_;
    Random random_;
    Entries entries_;
    std::set<std::pair<TimePoint, BytesView>> queue_;  // by due time; views into the keys
    std::deque<Bytes> recent_;                         // the members that failed last, newest first
    bool prefers_recent_ = false;
    bool is_cut_off_ = false;
    TimePoint not_before_ = TimePoint::min();  // the earliest time of the next attempt
    std::vector<Bytes> evicted_;
    std::size_t alive_ = 1;  // the live count used to compute the due times
};

}  // namespace muster::cluster
