// Cluster implements the layer that Serf adds to memberlist: reported member status, join and leave
// intents, user events, queries and graceful leave (docs/protocol/serf.md sections 5, 6 and 10;
// docs/internals/detection.md, "Reconnecting").
//
// It runs on top of the SWIM layer. Its inputs are changes to SWIM's member table (the wire table)
// and the opaque messages and push/pull states that SWIM carries. Its outputs are messages to send
// and events to report. It never modifies the wire table.
//
// Pure, deterministic and single-threaded. Every input appends to an Output that the caller owns.
// Call tick() at next_deadline(). Calling it early or twice is harmless.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/cluster/config.h"
#include "agent/core/cluster/hold_out/hold_outs.h"
#include "agent/core/cluster/lamport.h"
#include "agent/core/cluster/membership/intents.h"
#include "agent/core/cluster/membership/leave.h"
#include "agent/core/cluster/membership/members.h"
#include "agent/core/cluster/output.h"
#include "agent/core/cluster/queries/beacon.h"
#include "agent/core/cluster/queries/queries.h"
#include "agent/core/cluster/reconnect/reconnect_list.h"
#include "agent/core/cluster/reconnect/seed_schedule.h"
#include "agent/core/cluster/snapshot.h"
#include "agent/core/cluster/user_events/event_buffers.h"
#include "agent/core/cluster/user_events/event_coalescer.h"
#include "agent/core/cluster/wire/messages.h"
#include "swim/base/random.h"
#include "swim/base/result.h"
#include "swim/output.h"

namespace muster::cluster {

class Cluster {
public:
    // `name` is the local node's name. If `has_seeds` is false, Output::resolve_seeds is never set.
    Cluster(const Config& config, Bytes name, bool has_seeds, Random random);

    // ---- inputs from the SWIM layer ----

    // Applies a change to the wire table. `record` is the member's current entry. The caller must
    // also pass events about the local node, which becomes a member through its own Join at
    // startup.
    void wire_event(TimePoint now, const swim::WireEvent& event, const WireRecord& record,
                    Output& out);
    // Handles a Serf message that arrived in a packet or stream from `from`.
    void user_message(TimePoint now, const Endpoint& from, BytesView message, Output& out);
    // Ignores user events that are older than the event clock in `state`. Call this when the first
    // contact with the cluster is a push/pull that was not a local join.
    void skip_past_events(BytesView state);
    // Merges a peer's push/pull state. `fresh_join` is true for a join that this node initiated
    // without event replay. The peer's clocks are then trusted and its past events are ignored.
    void merge_user_state(TimePoint now, BytesView bytes, bool fresh_join, Output& out);
    // Adopts the holds listed in the push/pull state of a local join. Call this before passing any
    // wire_event() that results from the same push/pull.
    void import_holds(TimePoint now, BytesView bytes) { hold_outs_.import_holds(now, bytes); }
    // Appends the local push/pull state. Pass `now` when replying to a joining member, to include
    // the members that are held out. For `is_reply`, see EventBuffers::withhold_events().
    void user_state(Bytes& out, std::optional<TimePoint> now = std::nullopt,
                    BytesView sync_state = {}, bool is_reply = false) const;
    // Reports that a broadcast with an id has left SWIM's queue, either because it reached its
    // transmit limit or because it was dropped.
    void transmitted(TimePoint now, BroadcastId id, Output& out);
    // Reports that Output::attempt was acked. Returns true if the caller should start a push/pull
    // with the member.
    [[nodiscard]] bool ping_acked(BytesView name);
    // Reports that the SWIM leave requested by Output::leave_wire has completed.
    void wire_left(TimePoint now, Output& out);

    // ---- time ----

    // Restores the state saved by the previous run. `delivered` lists the events newer than
    // `clocks` that were already delivered. Call before start().
    void restore(const Clocks& clocks, const std::optional<SavedEvents>& events,
                 const std::vector<IncomingEvent>& delivered);
    // Lists the saved members as failed or left. Call before start().
    void restore_members(TimePoint now, const std::vector<SavedMember>& members);
    // Starts to reconnect to a saved member, unless it had left or is back.
    void seek_restored(TimePoint now, const SavedMember& saved);
    bool forget_restored(BytesView name, Output& out) {
        return members_.forget_restored(name, out.events);
    }
    // Starts the timers. Call once, before any input other than restore().
    void start(TimePoint now, Output& out);
    void tick(TimePoint now, Output& out);
    TimePoint next_deadline() const;

    // ---- requests ----

    // Fails with Serf's error text if joining is not allowed now.
    Result<void> check_join() const;
    // Reports that a join reached another member. If `announce` is true, broadcasts a join intent,
    // which marks a new run. Set it for the join at startup and for an operator's join, but not for
    // the automatic rejoin of a running agent.
    void joined(TimePoint now, bool announce, Output& out);
    // Reports that all configured seeds were tried, and whether any of them could not be joined.
    void seeds_tried(TimePoint now, bool any_unreachable) { seeds_.tried(now, any_unreachable); }
    // Starts a graceful leave. Output::left is set within 2 * broadcast_timeout +
    // leave_propagate_delay.
    void leave(TimePoint now, RequestId request, Output& out);
    // Broadcasts a user event and delivers it locally. Returns an error, and has no effect, if the
    // event is too large or the event clock is exhausted.
    Result<void> user_event(TimePoint now, RequestId request, BytesView name, BytesView payload,
                            bool coalesce, Output& out);
    // These start queries and key operations, and respond to incoming ones. See queries/queries.h.
    Result<void> query(TimePoint now, RequestId request, const QueryRequest& spec, Output& out);
    Result<void> respond(TimePoint now, QueryHandle handle, BytesView payload, Output& out);
    void decline(TimePoint now, QueryHandle handle, const QueryOutcome& outcome, Output& out) {
        queries_.decline(now, handle, outcome, members_, out);
    }
    Result<void> keys(TimePoint now, RequestId request, KeyAction action, BytesView key,
                      Output& out);
    void respond_to_key_query(TimePoint now, QueryHandle handle, const KeyResult& result,
                              Output& out);
    // Broadcasts a leave intent for another member. With `prune`, all agents also erase the member.
    void force_leave(TimePoint now, RequestId request, BytesView name, bool prune, Output& out);
    // Ends the hold of a live member, which may be the local node, on all agents. Returns an error,
    // and has no effect, if the member is not live or the message cannot be sent.
    Result<void> release_hold(TimePoint now, BytesView name, Output& out);

    // ---- accessors ----

    // Returns true if the member was pruned while SWIM still had it alive, and so may be reported
    // again.
    bool is_pruned(BytesView pruned) const { return pruned_.contains(pruned); }

    // Returns true if the member was pruned and has not joined since.
    bool has_prune(BytesView name) const { return prunes_.find(name) != nullptr; }

    const Members& members() const { return members_; }
    // Returns the names of the members that changed since the last call. This includes members that
    // were evicted from the reconnect list.
    std::vector<Bytes> take_touched();
    void raise_index() { members_.raise_index(); }
    const FlapDamper& flap_damper() const { return hold_outs_.damper(); }
    // Returns the hold that the other members have placed on this agent, if any.
    const std::optional<OwnHold>& own_hold() const { return hold_outs_.own_hold(); }
    const ReconnectList& reconnect_list() const { return reconnect_list_; }
    // Returns the failed members that are no longer in the member table but are still on the
    // reconnect list.
    std::vector<Bytes> gone() const;
    const RecentIntents& recent_intents() const { return intents_; }
    GracefulLeave::Phase phase() const { return leave_.phase(); }
    LamportTime member_time() const { return clock_.time(); }
    LamportTime event_time() const { return buffers_.event_time(); }
    // Returns the sum of all Output::missed_events so far.
    std::uint64_t missed_events() const { return missed_events_; }
    LamportTime query_time() const { return buffers_.query_time(); }
    // Returns when the next beacon is expected, or nullopt if no beacon was ever received or there
    // are no other members.
    std::optional<TimePoint> beacon_due() const;
    // Broadcasts a join intent after the local address has changed. SWIM has announced a leave for
    // the old address, and the intent overrides peers that propagate it as a leave of this node.
    void address_changed(TimePoint now, Output& out);
    // Tries to reconnect to every failed member soon, regardless of the backoff.
    void expedite_reconnects(TimePoint now) { reconnect_list_.expedite(now); }
    // A node that is cut off retries its failed members without backoff, as a small cluster does.
    void set_cut_off(bool is_cut_off) { reconnect_list_.set_cut_off(is_cut_off); }
    void keep_members(const std::set<Bytes, std::less<>>& names) { members_.keep(names); }
    // Broadcasts a leave intent for this node's name before a rename, or for an evicted member.
    void announce_left(TimePoint now, BytesView name, Output& out, bool prune = false);
    // Returns the last used time of each clock, for the snapshot.
    Clocks clocks() const;
    // Returns the received user events, for the snapshot.
    SavedEvents saved_events() const { return buffers_.save(); }
    // Returns a number that changes when saved_events() must be saved again.
    std::uint64_t events_revision() const { return buffers_.revision() + missed_events_; }
    // User events older than this predate the local join and are ignored.
    LamportTime min_event_time() const { return buffers_.min_event_time(); }

    // ---- the user events of an earlier identity; see EventBuffers ----

    void set_former_events(std::vector<EventDigest> digests, bool all) {
        buffers_.set_former_events(std::move(digests), all);
    }
    const std::vector<EventDigest>& former_events() const { return buffers_.former_events(); }
    void withhold_events() { buffers_.withhold_events(); }
    bool withholds_events() const { return buffers_.withholds_events(); }
    void release_events(EventStart start) { buffers_.release_events(start); }

private:
    // Applies an intent, or buffers it if the member is unknown. Returns true if it should be
    // rebroadcast.
    bool apply_intent(TimePoint now, BytesView name, Intent intent, Output& out);
    void receive_event(TimePoint now, BytesView message, Output& out);
    void receive_query(TimePoint now, const Endpoint& from, BytesView message, Output& out);
    void send_beacon(TimePoint now, Output& out);
    void receive_response(TimePoint now, BytesView message, Output& out);
    void forward_relayed(BytesView message, Output& out);
    void resolve_name_conflict(TimePoint now, const swim::WireEvent& conflict, Output& out);
    void note_own_address(const swim::WireEvent& event, const WireRecord& record);
    void merge_events(TimePoint now, const PushPull& state, Output& out);
    void report_missed_events(TimePoint now, Output& out);
    void receive_intent(TimePoint now, BytesView name, const Intent& intent, BytesView message,
                        Output& out);
    void announce_join(TimePoint now, Output& out);
    BroadcastId broadcast_leave(const Leave& leave, Output& out);
    void report_phase(GracefulLeave::Phase before, Output& out);
    bool anyone_else_alive() const;
    void member_left_wire(TimePoint now, const swim::WireEvent& event, const WireRecord& record,
                          Output& out);
    void repeat_missed_prunes(const PushPull& state, Output& out);
    static void reject(swim::RejectReason reason, std::string detail, Output& out);
    void prune(TimePoint now, Output& out);
    void reap(TimePoint now, Output& out);
    void count_members(TimePoint now);
    bool running() const { return leave_.phase() == GracefulLeave::Phase::Running; }

    Config config_;
    Bytes name_;
    bool has_seeds_;
    LamportClock clock_;
    EventBuffers buffers_;
    std::uint64_t missed_events_ = 0;
    TimePoint missed_report_due_ = never;
    EventCoalescer coalescer_;
    Members members_;
    HoldOuts hold_outs_;
    Queries queries_;
    Beacon beacon_;
    std::vector<Endpoint> previous_addresses_;  // the local node's, oldest first
    RecentIntents intents_;
    RecentIntents prunes_;  // kept for forget_after, for the members that missed them
    ReconnectList reconnect_list_;
    SeedSchedule seeds_;
    GracefulLeave leave_;
    std::optional<RequestId> leave_request_;
    ForcedLeaves forced_;
    // Members that were pruned while SWIM still had them alive, and when to report each in
    // Output::pruned.
    std::map<Bytes, TimePoint, std::less<>> pruned_;
    BroadcastId last_broadcast_ = no_broadcast;
    TimePoint reap_due_ = never;
};

}  // namespace muster::cluster
