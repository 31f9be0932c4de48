// Sends the leave of an old address (swim/address_change.h) to each live member in one packet with
// a ping, so that the member's ack shows that it has the leave. Once all have it, the node can
// announce its new address without waiting for gossip. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "swim/member_table.h"
#include "swim/pinger.h"

namespace muster::swim {

class LeaveAcks {
public:
    LeaveAcks(const MemberTable& table, Pinger& pinger) : table_(table), pinger_(pinger) {}

    // Sends the leave to the live members that have not acked it, unless the cluster is very large.
    // Call after Membership::depart(), and again for each retry.
    void send(TimePoint now, Output& out);
    // Returns true if this ack belongs to a leave, and no live member's ack is missing any more.
    bool note_ack(std::uint32_t sequence);
    void clear();

private:
    bool is_awaited(const Member& member) const;

    const MemberTable& table_;
    Pinger& pinger_;
    std::map<std::uint32_t, Bytes> recipients_;  // by the ping's sequence number
    std::set<Bytes> acked_;
};

}  // namespace muster::swim
