// Who acts by this node's leadership, and how it is given up without two acting at once
// (docs/election.md, "Giving up").
//
// A holder was told how long it may act; it is waited for until it has said that it ended, or that
// time has passed, also when its connection broke. A name has one holder at a time, and after one
// that vanished none in this term: what it sent last may still arrive, under the same token.
//
// INVARIANT: no holder acts after its end here, and no end is after the lease's.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "agent/election/ids.h"
#include "agent/election/output.h"
#include "swim/base/request.h"
#include "swim/base/time.h"

namespace muster::election {

// Why, and for whom, leadership is being given up.
struct Departure {
    std::optional<RequestId> request;
    VoterId target = no_voter;  // whom to tell to lead; no_voter: whoever is first
    Duration hold_off{};        // at least so long without standing again
};

class Handover {
public:
    // A new tenure: nobody holds.
    void begin_term();
    // The tenure is over; who still holds has its own end, and is no longer waited for.
    void end_term() { departure_.reset(); }
    // Holds `name` until the lease's end, or goes on holding it. False: another holds it, or did
    // until it vanished, or too many hold.
    bool hold(HolderId holder, BytesView name, TimePoint lease_end);
    // Who acts now cannot ask to go on, since it waits for another answer: it has until then, too.
    void keep(TimePoint now, TimePoint lease_end);
    // It has ended everything.
    void released(HolderId holder);
    bool anybody(TimePoint now) const;
    // Nobody acts, and somebody did who never said that it ended: only a new term frees its name.
    bool deserted(TimePoint now) const { return !holders_.empty() && !anybody(now); }
    bool holding(HolderId holder, TimePoint now) const;
    // Its holder may act no more, and never said that it ended: nobody has the name in this term.
    bool vanished(BytesView name, TimePoint now) const;
    std::vector<HolderId> holders() const;

    void give_up(const Departure& departure) { departure_ = departure; }
    bool giving_up() const { return departure_.has_value(); }
    const std::optional<Departure>& departure() const { return departure_; }
    // When nobody can be acting any more, if nobody says so before.
    TimePoint ends() const;

private:
    struct Holder {
        Bytes name;
        TimePoint end;
    };
    static constexpr std::size_t max_holders = 256;

    std::map<HolderId, Holder> holders_;  // of this term; not who has said that it ended
    std::optional<Departure> departure_;
};

}  // namespace muster::election
