// Tracker decides which members a ring uses, based on this agent's current view and the time
// (docs/ring.md, "Who is in the ring").
//
// The eligible set is applied once it has been stable for the `settle` time, so brief failures do
// not move keys. Changes during startup and graceful leaves are applied immediately. There is one
// timer and no per-member history, so all agents converge on the same set once membership is quiet.
//
// Neither a hold nor the settle time leaves a ring without a working owner. An owner is a member
// whose weight is not 0.
//
// Invariant: the set in use differs from the eligible set only while next_deadline() is in the
// future, and for at most 5 * settle.
//
// Tracker performs no I/O and is not thread-safe. It builds no points. That work is done on another
// thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "agent/core/ring/change.h"
#include "agent/core/ring/config.h"
#include "agent/core/ring/member_set.h"
#include "swim/base/endpoint.h"
#include "swim/base/startup.h"
#include "swim/base/time.h"

namespace muster::ring {

// Whether a member may be in a ring, according to this agent's view.
enum class Eligibility : std::uint8_t {
    Eligible,     // alive or suspect, and neither leaving nor held out
    Left,         // leaving or left, gracefully or by force-leave
    Unavailable,  // failed or unknown
    HeldOut,      // eligible only while the ring has no other owner
};

// For this long after starting, an agent is still discovering members and applies changes
// immediately.
using muster::startup_period;
// Continuous churn delays a change by at most this many times `settle`.
inline constexpr int max_settle_factor = 5;
// The minimum interval between immediate changes. It batches members that arrive one by one, so
// that thousands of them do not produce thousands of sets.
inline constexpr Duration min_change_interval = std::chrono::milliseconds(50);

class Tracker {
public:
    // Starts with an empty set. Members reported before the first tick() are applied by that tick.
    // `start_time` is when this agent started.
    Tracker(RingConfig config, TimePoint start_time);

    // ---- Inputs: each may cause a Change at the next tick() ----

    // Reports a member's current state. `tags` is read only for Eligible and HeldOut.
    void update_member(TimePoint now, BytesView name, Eligibility eligibility,
                       const cluster::Tags& tags, bool drained);
    // Call when this agent's first join has succeeded or failed. The next tick() applies the
    // eligible set without waiting.
    void on_join_finished();
    // Records where a member offers the ring's service. A member stays in the ring for a while
    // after its instance has gone, so the address stays until forget_instance().
    void note_instance(BytesView name, const Endpoint& member, const cluster::Tags& tags);
    void forget_instance(BytesView name) { instances_.erase(Bytes(name)); }
    const std::map<Bytes, Endpoint>& instances() const { return instances_; }

    // Applies the changes that are due and appends them to `ring_changes`. Call after each input
    // and at next_deadline().
    void tick(TimePoint now, std::vector<Change>& ring_changes);
    // Returns when the next change is due, or `never`. A time in the past means the next tick().
    TimePoint next_deadline() const;

    // ---- Accessors ----

    const RingConfig& config() const { return config_; }
    const SharedMembers& in_use() const { return in_use_; }
    // Returns the eligible set, which is applied at next_deadline() unless it changes again.
    // Returns null if it equals the set in use. Takes time linear in the number of members.
    SharedMembers pending() const;
    // Returns when the set in use was applied.
    TimePoint since() const { return since_; }
    // Returns how many times the set in use has changed.
    std::uint64_t changes() const { return changes_; }
    // Returns the size of the eligible set.
    std::size_t eligible() const;
    // Asserts the invariant. For tests, which must call it after tick().
    void check(TimePoint now) const;

private:
    void record_change(TimePoint now);
    // Returns when the whole eligible set is due to be applied. Members that left are dropped
    // earlier.
    TimePoint settled_at() const;
    // Returns true if the member in use is an owner and is still eligible as one.
    bool keeps_owning(const Member& used) const;
    bool has_unheld_owner() const;
    void protect_last_owners(TimePoint now);
    void drop_left(TimePoint now, std::vector<Change>& ring_changes);
    void apply(TimePoint now, SharedMembers after, std::vector<Change>& ring_changes);
    SharedMembers eligible_now() const;
    // These return the member called `name` in the set, or null.
    const Member* find_in_use(BytesView name) const;
    const Member* find_eligible(BytesView name) const;
    // Adds a member to the eligible set, replaces it, or removes it if `member` is nullopt.
    void set_eligible(TimePoint now, BytesView name, std::optional<Member> member);

    RingConfig config_;
    TimePoint startup_end_;  // changes before this time are applied immediately
    // The eligible set is stored as its differences from the set in use, so that a quiet ring holds
    // each member once. nullopt stands for a member that is in use but not eligible.
    std::map<Bytes, std::optional<Member>, std::less<>> differences_;
    std::set<Bytes, std::less<>> left_;          // members to drop from the set in use
    std::map<Bytes, Member, std::less<>> held_;  // held-out members that match the filter
    bool uses_held_ = false;                     // `held_` is part of the eligible set
    bool lacks_owner_ = false;  // the only working owners are waiting to be applied
    bool has_updates_ = false;  // since the last tick()
    std::map<Bytes, Endpoint> instances_;
    SharedMembers in_use_;
    TimePoint since_;
    std::uint64_t changes_ = 0;
    TimePoint first_change_ = never;  // earliest unapplied change; `never` if there is none
    TimePoint last_change_ = never;
    bool apply_immediately_ = true;
};

}  // namespace muster::ring
