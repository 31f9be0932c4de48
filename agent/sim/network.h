// Network decides what happens to a datagram or stream between two simulated hosts: its delay, and
// whether it is lost or duplicated.
//
// It holds only the rules and an RNG. World and Streams carry the data. Reordering has no rule of
// its own and results from random delays. Links are directed, so any rule can apply in one
// direction only.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "agent/sim/bottleneck.h"
#include "agent/sim/event_queue.h"
#include "swim/base/random.h"
#include "swim/base/time.h"

namespace muster::sim {

using Hosts = std::vector<HostId>;

// The behaviour of one direction between two hosts.
struct Link {
    Duration delay_min = std::chrono::microseconds(100);
    Duration delay_mean = std::chrono::microseconds(400);  // at least delay_min
    double loss = 0;          // probability per datagram; streams retransmit
    double duplication = 0;   // probability that a datagram arrives twice
    double breakage = 0;      // probability of a reset, per piece of a stream
    double stall = 0;         // probability that a stream hangs without closing, per piece
    std::size_t mtu = 65507;  // larger datagrams are dropped
};

enum class Traffic : std::uint8_t { Datagrams, Streams, Both };

// The outcome of sending one datagram.
struct Fate {
    enum class Verdict : std::uint8_t { Arrives, Lost, Blocked, TooBig };
    Verdict verdict = Verdict::Arrives;
    unsigned copies = 1;
    Duration delay[2] = {};
};

class Network {
public:
    Network(Random random, Link link) : random_(random), link_(link) {}

    // ---- rules ----

    // Returns the default link, used by every direction that has no link of its own.
    Link& link() { return link_; }
    // Returns the link for one direction. It starts as a copy of the default link.
    Link& link(HostId from, HostId to);
    // Returns the link that all hosts share. It is unlimited by default.
    Bottleneck& bottleneck() { return bottleneck_; }
    // Sets the loss for all traffic to and from a host, in addition to the loss of its links.
    void set_host_loss(HostId id, double in, double out);

    void block(HostId from, HostId to, Traffic traffic);
    void unblock(HostId from, HostId to);
    // Stops traffic between hosts in different groups. A host in no group can reach every host.
    // Replaces any previous partition.
    void partition(const std::vector<Hosts>& groups);
    // Blocks all incoming or outgoing traffic of a host.
    void block_host(HostId id, bool in, bool out);
    // Blocks both directions for a suspended machine. heal() does not undo this.
    void set_asleep(HostId id, bool asleep);
    // Removes the partition and all blocks. Link settings and losses remain.
    void heal();

    // ---- outcomes ----

    Fate datagram(HostId from, HostId to, std::size_t size);
    // Returns the delay of one piece of a stream, including retransmissions.
    Duration stream_delay(HostId from, HostId to);
    // Like stream_delay(), for a handshake packet. No round-trip time is known yet, so a lost
    // packet is retransmitted after one second (RFC 6298, section 2).
    Duration handshake_delay(HostId from, HostId to);
    bool stream_breaks(HostId from, HostId to);
    bool stream_stalls(HostId from, HostId to);
    bool stream_open(HostId from, HostId to) const;

private:
    const Link& rules(HostId from, HostId to) const;
    double loss(HostId from, HostId to, const Link& rules) const;
    Duration delay(const Link& link);
    Duration reliable_delay(HostId from, HostId to, Duration timeout);
    bool partitioned(HostId from, HostId to) const;
    bool is_cut_off(HostId from, HostId to) const;

    using Direction = std::pair<HostId, HostId>;
    struct HostRules {
        double in = 0, out = 0;  // loss probabilities
        bool in_blocked = false, out_blocked = false;
        bool asleep = false;
    };
    HostRules& host(HostId id);

    Random random_;
    Link link_;
    Bottleneck bottleneck_;
    std::map<Direction, Link> links_;
    std::set<Direction> blocked_datagrams_;
    std::set<Direction> blocked_streams_;
    std::vector<std::uint32_t> group_;  // indexed by host; 0 if it is in no group
    std::vector<HostRules> hosts_;      // indexed by host
};

}  // namespace muster::sim
