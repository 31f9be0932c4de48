// Tells suspects that they are suspected, until they have refuted (docs/detection.md, "Accused
// first"). Gossip alone leaves it to chance whether the accused hears of it, and whether all others
// hear its answer: with a third of all packets lost, now and then somebody misses one of them until
// the suspicion has run out.
//
//     we found it silent     at once, and again every probe_timeout
//     others said so         first a probe_interval later: who has refuted by then answers us alone
//
// When many die at once, others say so of each: of those, only a few are told in a probe_timeout,
// who has waited longest first, and from the second time on together, at one wake-up. When each is
// to be told next is kept in its Suspicion.
#pragma once

#include <cstddef>
#include <vector>

#include "swim/config.h"
#include "swim/counters.h"
#include "swim/member_table.h"
#include "swim/membership.h"
#include "swim/output.h"
#include "swim/sender.h"

namespace muster::swim {

class Accuser {
public:
    Accuser(const Config& config, const MemberTable& table, const Membership& membership,
            Sender& sender, Counters& counters);

    // We found it silent: tells it now, and goes on. REQUIRES: accused.state == State::Suspect
    void accuse(TimePoint now, const Member& accused, Output& out);

    void tick(TimePoint now, Output& out);
    TimePoint next_deadline() const;

private:
    void tell(TimePoint now, const Member& accused, Output& out);

    const Config& config_;
    const MemberTable& table_;
    const Membership& membership_;
    Sender& sender_;
    Counters& counters_;
    // Of whom only others accuse, so many more may be told before then.
    std::size_t left_ = 0;
    TimePoint turn_ends_{};
    std::vector<const Member*> waiting_;
    Bytes ping_, suspect_;  // being encoded
};

}  // namespace muster::swim
