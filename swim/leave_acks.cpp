#include "swim/leave_acks.h"

#include <algorithm>

namespace muster::swim {

// This node has left, so it does not wait for itself.
bool LeaveAcks::is_awaited(const Member& member) const {
    return member.is_live() && !acked_.contains(member.name);
}

void LeaveAcks::send(TimePoint now, Output& out) {
    if (table_.live() > max_direct_leave_members)
        return;
    for (const auto& member : table_.entries()) {
        if (!is_awaited(*member))
            continue;
        const std::uint32_t sequence = pinger_.next_sequence();
        recipients_.emplace(sequence, member->name);
        pinger_.ping_with_leave(now, sequence, *member, out);
    }
}

bool LeaveAcks::note_ack(std::uint32_t sequence) {
    const auto recipient = recipients_.find(sequence);
    if (recipient == recipients_.end())
        return false;
    acked_.insert(recipient->second);
    // The comparison of the counts saves a search of the table for most acks.
    return acked_.size() >= table_.live() &&
           std::ranges::none_of(table_.entries(),
                                [this](const auto& member) { return is_awaited(*member); });
}

void LeaveAcks::clear() {
    recipients_.clear();
    acked_.clear();
}

}  // namespace muster::swim
