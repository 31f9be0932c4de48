// Counts the suspicions of this node that point to a fault of its own, for diagnostics. Pure.
//
// A member with a bad link suspects its healthy peers. But a healthy node loses only that accuser,
// whereas a node with a bad link loses several, and a stalled one loses none.
#pragma once

#include <chrono>
#include <cstdint>

#include "swim/base/bytes.h"
#include "swim/base/time.h"
#include "swim/member_table.h"

namespace muster::swim {

class AccusationCounter {
public:
    // Records that a member has failed this node's probe, or has been declared dead.
    void note_lost(TimePoint now, BytesView name);
    // Records a suspicion or verdict that this node refutes. It does not count if the accuser
    // alone has had recent trouble, and a third member is live.
    void note_accusation(TimePoint now, BytesView accuser, const MemberTable& table);

    std::uint64_t count() const { return count_; }

private:
    static constexpr Duration recent = std::chrono::minutes(1);

    Bytes last_lost_;
    TimePoint one_lost_until_ = TimePoint::min();      // until then, `last_lost_` was lost recently
    TimePoint several_lost_until_ = TimePoint::min();  // until then, so was another member
    std::uint64_t count_ = 0;
};

}  // namespace muster::swim
