// Notifies suspects directly until they refute (docs/internals/detection.md, "Notifying suspects").
// Gossip does not guarantee that a suspect learns of the suspicion, or that every member receives
// its refutation. With a third of all packets lost, a member occasionally misses one of them until
// the suspicion expires.
//
//     our own probe failed     notify at once, then every probe_timeout
//     reported by others       start after hearsay_delay() to let gossip work first, and back off
//
// When many members fail at once, most suspicions are reported by others. Only a limited number of
// those suspects are notified per probe_timeout, longest waiting first. Their repeat notifications
// are batched into one wake-up. Each Suspicion stores the time of its next notification.
//
// If a suspicion is overdue, this node may have missed the verdict. Each notification then also
// asks another member for it.
#pragma once

#include <cstddef>
#include <vector>

#include "swim/config.h"
#include "swim/member_table.h"
#include "swim/output.h"
#include "swim/pinger.h"
#include "swim/sender.h"
#include "swim/slowdown.h"

namespace muster::swim {

class SuspectNotifier {
public:
    SuspectNotifier(const Config& config, MemberTable& table, Sender& sender, Pinger& pinger,
                    const Slowdown& slowdown, Random& random);

    // Sends the first notification after our own probe failed, and schedules the rest.
    // REQUIRES: member.state == State::Suspect
    void start(TimePoint now, const Member& member, Output& out);

    // Sends `member` a suspect message about itself, in a packet without gossip.
    void send_suspect(const Member& member, Output& out);

    // Asks the member at `peer` to probe `member`. If the peer knows that it is dead, it responds
    // with the verdict (swim/indirect_probes.h).
    void request_verdict(const Member& member, const Endpoint& peer, Output& out);

    void tick(TimePoint now, Output& out);
    TimePoint next_deadline() const;

private:
    void notify(TimePoint now, const Member& member, Output& out);

    const Config& config_;
    MemberTable& table_;
    Sender& sender_;
    Pinger& pinger_;
    const Slowdown& slowdown_;
    Random& random_;
    // The notifications left in the current window for suspicions reported by others.
    std::size_t window_budget_ = 0;
    TimePoint window_end_{};
    std::vector<const Member*> waiting_;
    std::vector<Member*> chosen_;
    Bytes suspect_;  // encoding buffer
};

}  // namespace muster::swim
