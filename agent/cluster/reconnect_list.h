// ReconnectList schedules reconnect attempts to members that failed without leaving. Attempts back
// off but continue until forget_after, so that even a long partition heals by itself
// (docs/internals/detection.md, "Reconnecting").
//
// The list is separate from the wire table, which forgets a dead member within seconds. A dead
// entry kept there would make peers suspect the member after it restarts. An attempt is a ping that
// names the member. The address may belong to another cluster by now, and only a node with that
// name responds.
//
// Invariants: at most one attempt is in flight. Subject to that, each member is tried at least
// every retry_max. Pure. Randomness is used only for jitter.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "agent/cluster/config.h"
#include "swim/base/bytes.h"
#include "swim/base/endpoint.h"
#include "swim/base/random.h"
#include "swim/base/time.h"

namespace muster::cluster {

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

    // Adds a member that has just failed. If it is already listed, resets its address and backoff.
    void add(TimePoint now, BytesView name, const Endpoint& endpoint);
    // Adds a member from the snapshot that failed, or was last seen, at time `failed`.
    void restore(TimePoint now, BytesView name, const Endpoint& endpoint, TimePoint failed);
    // Schedules an attempt for every listed member within one to two seconds. Call when many
    // members return at once, as after a partition, because gossip may lose some of their alive
    // messages.
    void expedite(TimePoint now);
    // Removes a member that is alive again, has left or was pruned.
    void forget(BytesView name);
    // Sets the number of live members, including the local node. Retry intervals scale with it.
    void set_alive_count(std::size_t alive);

    // Returns the attempt that is due, or nullopt if none is due or one is in flight. The caller
    // must report the outcome with acked() or timed_out().
    std::optional<ReconnectAttempt> next(TimePoint now);
    // Returns when to call next().
    TimePoint next_deadline() const;

    // Reports that the attempt in flight was acked. Returns true if a push/pull with the member is
    // still needed. The push/pull may fail, so the member stays listed until SWIM reports it alive.
    bool acked(BytesView name);
    void timed_out(BytesView name);

    // Returns the members evicted since the last call, because forget_after passed or the list was
    // full.
    std::vector<Bytes> take_evicted() { return std::exchange(evicted_, {}); }

    std::size_t size() const { return entries_.size(); }
    bool contains(BytesView name) const { return entries_.find(name) != entries_.end(); }
    // Returns the largest number of listed members that failed within any 24 hours. This
    // distinguishes a partition, which loses many members at once, from the gradual replacement of
    // hosts.
    std::size_t max_failures_per_day() const;
    // Calls visit(name, endpoint, failed) for each listed member.
    template <class Visit>
    void for_each(Visit visit) const {
        for (const auto& [name, entry] : entries_) {
            visit(name, entry.endpoint, entry.failed);
        }
    }

private:
    struct Entry {
        Endpoint endpoint;
        TimePoint failed;                 // the entry is evicted forget_after later
        TimePoint last;                   // when it was added or last tried
        unsigned tries = 0;               // attempts so far
        std::uint16_t jitter = 0;         // see apply_jitter()
        TimePoint expedited_due = never;  // upper bound for `due`, set by expedite()
        TimePoint due;
    };
    using Entries = std::map<Bytes, Entry, std::less<>>;

    void schedule(Entries::value_type& item);
    void drop(Entries::iterator position);
    void evict(Entries::iterator position);

    Config config_;
    Random random_;
    Entries entries_;
    std::set<std::pair<TimePoint, BytesView>> queue_;  // by due time; views into the keys
    std::optional<Bytes> in_flight_;
    std::vector<Bytes> evicted_;
    std::size_t alive_ = 1;  // the live count used to compute the due times
};

}  // namespace muster::cluster
