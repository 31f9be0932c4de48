#include "swim/accusation_counter.h"

namespace muster::swim {

void AccusationCounter::note_lost(TimePoint now, BytesView name) {
    if (name != last_lost_) {
        last_lost_ = name;
        several_lost_until_ = one_lost_until_;
    }
    one_lost_until_ = now + recent;
}

void AccusationCounter::note_accusation(TimePoint now, BytesView accuser,
                                        const MemberTable& table) {
    const Member* const other = table.find(accuser);
    // A brief outage can end before this node probes the member, but not before another does.
    const bool has_had_trouble = (accuser == last_lost_ && now < one_lost_until_) ||
                                 (other != nullptr && now < other->state_change + recent);
    // Without a third member, nothing shows which end of the link is at fault.
    const bool has_witness = table.live() > (other != nullptr && other->is_live() ? 2U : 1U);
    if (!has_had_trouble || now < several_lost_until_ || !has_witness)
        ++count_;
}

}  // namespace muster::swim
