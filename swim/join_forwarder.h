// When many members join through this node at once, sends each of them the members that joined
// after it (docs/internals/detection.md, "Join forwarding").
//
// The reply to a join lists only the earlier members. The later ones would arrive by gossip, which
// is slowest during a mass join. This node knows them all and sees when the joins stop. It sends
// plain alive messages, which any memberlist node accepts. Correctness does not depend on their
// delivery.
//
// Invariant: for each pair of joining members, the earlier one is sent the later one at most once.
// The forwarded updates therefore never outnumber those in the join replies. Pure.
#pragma once

#include <cstddef>
#include <vector>

#include "swim/base/bytes.h"
#include "swim/base/time.h"
#include "swim/config.h"
#include "swim/member_table.h"
#include "swim/output.h"
#include "swim/sender.h"

namespace muster::swim {

class JoinForwarder {
public:
    JoinForwarder(const Config& config, const MemberTable& table, Sender& sender)
        : config_(config), table_(table), sender_(sender) {}

    // Records that `name` joined through this node with no other member in its table, and has
    // received our full table.
    void joined(TimePoint now, BytesView name);

    void tick(TimePoint now, Output& out);
    TimePoint next_deadline() const { return due_; }

private:
    struct Joiner {
        Bytes name;
        std::size_t known = 0;  // it knows the first `known` entries of joiners_
    };

    // Returns the joiner's table entry, or null unless it is alive and verified.
    const Member* find_alive(const Joiner& joiner) const;
    // Sends `joiner` one packet of members that it does not know. Returns false if there is nothing
    // to send.
    bool forward_to(Joiner& joiner, Output& out);

    const Config& config_;
    const MemberTable& table_;
    Sender& sender_;
    std::vector<Joiner> joiners_;  // the current batch, in order of joining
    TimePoint last_join_;          // time of the latest join
    Duration quiet_period_{};      // forwarding starts after this long without a join
    TimePoint due_ = never;
};

}  // namespace muster::swim
