// Handover tracks the clients that act under this node's lease (holders), so that the leader can
// resign without two of them acting at once (docs/internals/election.md, "Resigning").
//
// Each holder is told how long it may act. The leader waits until the holder reports that it has
// stopped or until that time has passed, even if its connection breaks. A name has one holder at a
// time. If a holder vanishes, its name is unavailable for the rest of the term, because its last
// requests may still arrive with the same token (F12).
//
// INVARIANT: no holder acts after the end that is recorded here, and no end is later than the
// lease's.
#pragma once

#include <map>
#include <optional>

#include "agent/core/election/ids.h"
#include "agent/core/election/output.h"
#include "swim/base/request.h"
#include "swim/base/time.h"

namespace muster::election {

// A request to resign.
struct Resignation {
    std::optional<RequestId> request;
    VoterId target = no_voter;  // the voter to transfer to; no_voter for an ordinary election
    Duration hold_off{};        // do not campaign again for at least this long
    // The leader resigns only because its command has ended. During `hold_off` it lets
    // other voters go first, but is elected again if none of them is.
    bool yields = false;
};

class Handover {
public:
    // Forgets all holders. Call when this node wins an election.
    void begin_term();
    // Call when this node steps down. Remaining holders stop at their own end, and are not waited
    // for.
    void end_term() { resignation_.reset(); }
    // Gives `name` to the holder until `lease_end`, or extends its hold. Returns false if another
    // holder has the name or vanished with it, if this holder has another name, or if there are too
    // many holders.
    bool hold(HolderId holder, BytesView name, TimePoint lease_end);
    // Extends all active holds to `lease_end`. Used while a holder waits for another response and
    // cannot renew its hold.
    void extend_active(TimePoint now, TimePoint lease_end);
    // Removes a holder that has stopped everything it started.
    void released(HolderId holder);
    bool any_active(TimePoint now) const;
    // Returns true if no holder is active and at least one has vanished. Only a new term frees its
    // name.
    bool all_vanished(TimePoint now) const { return !holders_.empty() && !any_active(now); }
    bool holding(HolderId holder, TimePoint now) const;
    // Returns true if the hold on `name` has expired without being released.
    bool vanished(BytesView name, TimePoint now) const;
    std::vector<HolderId> holders() const;
    // Returns the name that `holder` has in this term, or nullopt.
    std::optional<Bytes> name_of(HolderId holder) const;
    // Returns the names of the active holders.
    std::vector<Bytes> held_names(TimePoint now) const;

    void resign(const Resignation& resignation) { resignation_ = resignation; }
    bool resigning() const { return resignation_.has_value(); }
    const std::optional<Resignation>& resignation() const { return resignation_; }
    // Returns when the last hold expires.
    TimePoint last_end() const;
    void check() const;  // see Election::check()

private:
    struct Holder {
        Bytes name;
        TimePoint end;
    };
    static constexpr std::size_t max_holders = 256;

    std::map<HolderId, Holder> holders_;  // of this term, except those that have released
    std::optional<Resignation> resignation_;
};

}  // namespace muster::election
