// HoldNotifier sends hold notices (agent/core/cluster/hold_out/hold_notice.h) to the held-out
// members that this agent watches, and withdraws them when the holds end. It sends nothing while no
// member is held. Pure.
#pragma once

#include <cstddef>
#include <map>

#include "agent/core/cluster/hold_out/flap_damper.h"
#include "agent/core/cluster/membership/members.h"
#include "agent/core/cluster/output.h"

namespace muster::cluster {

class HoldNotifier {
public:
    // Schedules an early round if `held`, the number of held-out members, has changed.
    void set_held_count(TimePoint now, std::size_t held);
    // Sends a round of notices if one is due. `self` is the local node's name.
    void tick(TimePoint now, BytesView self, const Members& members, const FlapDamper& damper,
              Output& out);
    TimePoint next_deadline() const { return next_round_; }

private:
    std::size_t held_ = 0;
    TimePoint next_round_ = never;
    // The members that were notified, with the number of withdrawals that each is still to get.
    std::map<Bytes, unsigned, std::less<>> notified_;
};

}  // namespace muster::cluster
