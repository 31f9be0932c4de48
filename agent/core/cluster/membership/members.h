// Members is the member table that this agent reports to users (docs/protocol/serf.md section 10).
//
// It is separate from SWIM's wire table, which forgets a dead member within seconds. This table
// lists a failed member for a day. Nothing here affects what SWIM sends
// (docs/internals/detection.md, "Two layers").
//
// A held member (agent/core/cluster/hold_out/flap_damper.h) keeps its true status here but is
// reported as failed. No events are emitted for it until it is released or leaves.
//
// Invariants: a member has a departure time if and only if it is failed or left. index() increases
// with every reported change. Pure and single-threaded.
#pragma once

#include <array>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "agent/core/cluster/lamport.h"
#include "agent/core/cluster/membership/events.h"
#include "agent/core/cluster/membership/intents.h"
#include "agent/core/cluster/membership/status.h"
#include "agent/core/cluster/snapshot.h"
#include "swim/base/endpoint.h"
#include "swim/base/time.h"
#include "swim/name_index.h"
#include "swim/output.h"
#include "swim/wire/message.h"

namespace muster::cluster {

struct Member {
    Endpoint endpoint;
    Bytes meta;  // encoded tags
    swim::Versions versions;
    Status status = Status::None;
    bool suspect = false;           // suspected by SWIM; only while alive or leaving
    LamportTime status_ltime = 0;   // time of the last applied intent
    TimePoint since;                // when the status last changed
    bool held = false;              // reported as failed until released
    TimePoint reported_since;       // while held: since when it has been reported as failed
    TimePoint departed = never;     // when it failed or left; kept if Failed becomes Left
    TimePoint prune_at = never;     // when a pending prune erases it
    std::uint32_t incarnation = 0;  // from the last SWIM event
    bool restored = false;          // loaded from the snapshot and not confirmed since
    bool has_leave_intent = false;  // since its last join; an inferred intent does not count
};

// Returns the status that users see.
inline Status reported_status(const Member& member) {
    return member.held ? Status::Failed : member.status;
}

// A member's entry in the wire table, passed along with an event about it.
struct WireRecord {
    Endpoint endpoint;
    BytesView meta;
    swim::Versions versions;
    bool degraded = false;  // refutes too often (swim/refutation_rate.h)
    // The state of the rest of the wire table. See Circumstances.
    std::size_t suspects = 0;
    bool observer_impaired = false;
};

class Members {
public:
    using Events = std::vector<MemberEvent>;
    using Table = std::map<Bytes, Member, std::less<>>;

    // Once the table has `max_members` entries, each new member evicts the failed or left member
    // that departed first. A live member is never rejected, because SWIM already limits their
    // number.
    explicit Members(std::size_t max_members, std::uint64_t first_index = 0)
        : index_(first_index), max_members_(max_members) {}
    Members(Members&&) = default;
    Members& operator=(Members&&) = default;

    // ---- SWIM events (section 10.2); each appends the resulting events to `events` ----

    // Adds a member or marks it alive. `buffered` is the intent that arrived before the member was
    // known, or null. If `held` is true, the member is reported as failed until release(). No Join
    // event is emitted then, and a member that was Left gets a Failed event.
    void joined(TimePoint now, const swim::WireEvent& event, const WireRecord& record,
                const Intent* buffered, Events& events, bool held = false);
    // Handles a member that SWIM declared dead or left. It becomes Left if it announced its leave,
    // in SWIM or by an earlier intent, and Failed otherwise. Serf considers only the intent, so it
    // reports a failure if the SWIM leave arrives first.
    void left(TimePoint now, const swim::WireEvent& event, Events& events);
    void updated(const swim::WireEvent& event, const WireRecord& record, Events& events);
    void suspected(const swim::WireEvent& event, Events& events);
    void cleared(const swim::WireEvent& event, Events& events);
    // Records a new incarnation. Emits no event.
    void refreshed(const swim::WireEvent& event);

    // Adds a member from the snapshot without emitting an event. Unless it had left, it is Failed
    // until SWIM reports it. Does nothing if the member is known or the table is full.
    void restore(const SavedMember& saved);

    // Erases a member, unless it has been confirmed since restore(). Returns true if it is erased.
    bool forget_restored(BytesView name, Events& events);

    // Reports a present member as failed until release(). Does nothing if it is already held.
    void hold(TimePoint now, BytesView name, const swim::Cause& cause, Events& events);
    // Ends a hold and emits a Join event. Does nothing if the member is not held.
    void release(TimePoint now, BytesView name, Events& events);

    // ---- intents (section 10.3) ----

    // Applies an intent according to evaluate_intent(). If the intent prunes a present member,
    // prune() erases the member after `prune_delay`, unless it refutes the leave first.
    // REQUIRES: find(name) is not null.
    Verdict apply(TimePoint now, BytesView name, const Intent& intent, Duration prune_delay,
                  Events& events);

    // ---- time ----

    // Erases the members whose pending prune is due.
    void prune(TimePoint now, Events& events);
    TimePoint next_prune() const { return prunes_.empty() ? never : prunes_.begin()->first; }
    // Erases members that have been failed for longer than `failed_for` or left for longer than
    // `left_for` (section 10.7).
    void reap(TimePoint now, Duration failed_for, Duration left_for, Events& events);
    // Sets the members that reap() skips.
    void keep(const std::set<Bytes, std::less<>>& names) { kept_ = names; }
    // Marks members as Alive if they have been Leaving for longer than `timeout`. Serf has no such
    // timeout. There, a member never refutes a leave intent that it missed or discarded as old, and
    // its later failure is reported as a leave.
    void expire_leaving(TimePoint now, Duration timeout);

    // ---- accessors ----

    const Member* find(BytesView name) const;
    const Table& table() const { return table_; }
    // count() uses the true status. count_reported() counts held members as failed.
    std::size_t count(Status status) const { return counts_[static_cast<std::size_t>(status)]; }
    std::size_t count_reported(Status status) const;
    std::size_t count_held() const { return held_; }
    // Returns the number of members that have not left.
    std::size_t expected() const { return table().size() - count(Status::Left); }
    // Returns the names of the members that changed since the last call, in order of change. The
    // list may contain duplicates.
    std::vector<Bytes> take_touched() { return std::exchange(touched_, {}); }
    // Adds `name` to the result of take_touched(). The member need not be in the table.
    void touch(BytesView name) { touched_.emplace_back(name); }
    std::uint64_t index() const { return index_; }
    // Call when something that is reported with the members has changed, such as a document.
    void raise_index() { ++index_; }
    // Asserts the invariants. Walks the whole table, so use it only in tests.
    void check() const;

private:
    using Entry = Table::value_type;
    using Schedule = std::set<std::pair<TimePoint, BytesView>>;  // views into the table's keys
    struct NameOf {
        BytesView operator()(Table::iterator entry) const { return entry->first; }
    };

    Table::iterator locate(BytesView name);  // returns table_.end() if not found
    Table::iterator insert(BytesView name, Events& events);
    void set_suspect(const swim::WireEvent& event, bool suspect, MemberEvent::Kind kind,
                     Events& events);
    void set_status(TimePoint now, Entry& entry, Status status);
    void depart(TimePoint now, Entry& entry, Status status);
    void erase(Table::iterator position, Events& events);
    void touch(const Entry& entry);
    void unhold(Member& member);
    void report(MemberEvent::Kind kind, const Entry& entry, Status from, const swim::Cause& cause,
                Events& events);

    Table table_;
    std::set<Bytes, std::less<>> kept_;
    swim::NameIndex<Table::iterator, NameOf> by_name_;
    Schedule departures_;  // failed and left members, by departure time
    Schedule prunes_;      // pending prunes, by due time
    std::array<std::size_t, 5> counts_{};
    std::uint64_t index_;
    std::size_t max_members_;
    std::size_t held_ = 0;
    std::vector<Bytes> touched_;
};

}  // namespace muster::cluster
