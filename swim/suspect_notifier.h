// Tells suspects that they are suspected, until they have refuted (docs/detection.md, "Accused
// first"). Gossip alone leaves it to chance whether the accused hears of it, and whether all others
// hear its answer: with a third of all packets lost, now and then somebody misses one of them until
// the suspicion has run out.
//
//     we found it silent     at once, and again every probe_timeout
//     others said so         the same, but first after hearsay_delay(): gossip has its turn before
//
// When many die at once, others say so of each: of those, only a few are told in a probe_timeout,
// who has waited longest first, and from the second time on together, at one wake-up. When each is
// to be told next is kept in its Suspicion.
#pragma once

#include <cstddef>
#include <vector>

#include "swim/config.h"
#include "swim/member_table.h"
#include "swim/membership.h"
#include "swim/output.h"
#include "swim/sender.h"
#include "swim/sequence_numbers.h"

namespace muster::swim {

// How long who only heard of a suspicion waits before asking the accused: a probe_interval, or as
// much longer as leaves time for all tries within `shortest`, the least that the suspicion lasts.
// All members hear of it, and a host that is suspected for being slow must not be asked by all.
Duration hearsay_delay(const Config& config, Duration shortest);

class Accuser {
public:
    Accuser(const Config& config, MemberTable& table, const Membership& membership, Sender& sender,
            Counters& counters);

    // We found it silent: tells it now, and goes on. REQUIRES: accused.state == State::Suspect
    void accuse(TimePoint now, const Member& accused, Output& out);

    void tick(TimePoint now, Output& out);
    TimePoint next_deadline() const;

private:
    void tell(TimePoint now, const Member& accused, Output& out);

    const Config& config_;
    MemberTable& table_;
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
