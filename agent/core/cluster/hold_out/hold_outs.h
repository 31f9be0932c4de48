// HoldOuts applies flap damping to the member table (docs/internals/detection.md, "Held out"). It
// reports member changes to the FlapDamper, holds and releases members as that decides, and
// exchanges hold notices with the other agents. Pure.
#pragma once

#include <optional>

#include "agent/core/cluster/hold_out/flap_damper.h"
#include "agent/core/cluster/hold_out/hold_notifier.h"
#include "agent/core/cluster/hold_out/own_hold.h"
#include "agent/core/cluster/membership/intents.h"

namespace muster::cluster {

class HoldOuts {
public:
    // `name` is the local node's name. `members` must outlive this object.
    HoldOuts(const Config& config, Bytes name, Members& members);
    HoldOuts(const HoldOuts&) = delete;
    HoldOuts& operator=(const HoldOuts&) = delete;

    // ---- call these before the member table changes ----

    // Records a suspicion or a new incarnation of a live member.
    void track_flapping(TimePoint now, const swim::WireEvent& event, const WireRecord& record);
    // Returns true if a joining member must be held. `buffered` is its buffered intent, or null.
    bool hold_on_return(TimePoint now, const swim::WireEvent& event, const WireRecord& record,
                        const Intent* buffered);
    // Records the time of an intent, whether or not it applies.
    void witness(const Intent& intent);
    // Adopts the holds in a peer's push/pull state.
    void import_holds(TimePoint now, BytesView bytes);

    // ---- call these after it has changed ----

    // Holds out a live member if it is in a crash loop or degraded.
    void hold_if_unstable(TimePoint now, const swim::WireEvent& event, const WireRecord& record,
                          Output& out);
    // Logs a crash loop of a member that is already reported as failed, and so gets no event.
    void log_crash_loop(BytesView name, Output& out) const;
    // Records that another member in the table has failed or left.
    void departed(TimePoint now, BytesView name, const WireRecord& record);
    // Records an applied intent. `is_first` is true if no earlier one about the member is known.
    void note_intent(TimePoint now, BytesView name, const Intent& intent, bool is_first,
                     Output& out);
    void forget(BytesView name) { damper_.forget(name); }
    // Forgets the members that out.events reports as reaped, from index `events_before` on.
    void forget_erased(std::size_t events_before, const Output& out);
    // Schedules hold notices if the number of held members has changed.
    void count_held(TimePoint now) { notifier_.set_held_count(now, members_.count_held()); }

    // ---- messages and time ----

    // Ends a hold at the operator's request. Returns true if another member was held.
    bool release(TimePoint now, BytesView name, Output& out);
    void receive_hold_notice(TimePoint now, const HoldNotice& notice, Output& out);
    void tick(TimePoint now, Output& out);
    TimePoint next_deadline() const;
    void sweep(TimePoint now) { damper_.sweep(now); }

    // Returns the holds that a joining peer should adopt.
    std::vector<HeldTime> export_holds(TimePoint now) const;
    const FlapDamper& damper() const { return damper_; }
    const std::optional<OwnHold>& own_hold() const { return own_hold_.hold(); }

private:
    Circumstances circumstances(const WireRecord& record) const;
    LamportTime latest_intent(const Member& member) const;
    void hold_if_crash_loop(TimePoint now, BytesView name, Output& out);
    void update_own_hold(TimePoint now, Output& out);

    bool enabled_;
    Bytes name_;
    Members& members_;
    LamportTime latest_intent_ = 0;  // the highest time of any intent, about any member
    FlapDamper damper_;
    HoldNotifier notifier_;
    OwnHoldTracker own_hold_;
};

}  // namespace muster::cluster
