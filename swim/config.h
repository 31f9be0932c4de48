// The options of the SWIM layer, with memberlist's defaults for its three profiles
// (docs/protocol/memberlist.md section 10).
#pragma once

#include <cstdint>
#include <optional>

#include "swim/base/bytes.h"
#include "swim/base/endpoint.h"
#include "swim/base/time.h"
#include "swim/wire/message.h"

namespace muster::swim {

// The saved state of this node's previous run under the same name.
struct PreviousRun {
    Endpoint endpoint;              // in the exact form that was advertised
    std::uint32_t incarnation = 0;  // its highest known incarnation
    bool left = false;              // it announced a leave
    bool operator==(const PreviousRun&) const = default;
};

struct Config {
    // This node's name. Not empty, and fixed while the process runs.
    Bytes name;
    // The address advertised to peers, in its exact wire form.
    Endpoint advertise;
    // The port that this node is bound to. It replaces port 0 in received messages.
    std::uint16_t bind_port = 7946;
    // The node starts above the previous run's incarnation. If the address has changed, it also
    // performs an address change (swim/address_change.h).
    std::optional<PreviousRun> previous_run;
    bool awaits_address = false;  // the host does not have `advertise` yet, as before a DHCP lease
    // The advertised versions. The default matches a Serf agent (docs/protocol/serf.md section
    // 4.1).
    Versions versions{1, 5, 2, 2, 5, 5};

    Duration tcp_timeout = std::chrono::seconds(10);
    unsigned indirect_checks = 3;  // relays used when a direct probe fails
    unsigned retransmit_mult = 4;  // limit(n) = retransmit_mult * ceil(log10(n + 1))
    unsigned suspicion_mult = 4;   // min = suspicion_mult * max(1, log10(n)) * probe_interval
    unsigned suspicion_max_timeout_mult = 6;  // max = suspicion_max_timeout_mult * min
    Duration push_pull_interval = std::chrono::seconds(30);  // 0: off
    // How long to wait for a direct ack. Not scaled by awareness.
    Duration probe_timeout = std::chrono::milliseconds(500);
    Duration probe_interval = std::chrono::seconds(1);  // 0: off; multiplied by awareness + 1
    // Returns the probe interval to use in timeouts. If this node does not probe, returns an
    // estimate of the interval that its peers use.
    Duration interval() const {
        return probe_interval > Duration::zero()
                   ? probe_interval
                   : std::max<Duration>(std::chrono::seconds(1), 2 * probe_timeout);
    }
    bool stream_pings = true;
    unsigned awareness_max = 8;  // the score stays in [0, awareness_max - 1]
    unsigned gossip_nodes = 3;
    Duration gossip_interval = std::chrono::milliseconds(200);  // 0: off
    Duration gossip_to_the_dead_time = std::chrono::seconds(30);
    bool compression = true;
    std::size_t packet_budget = 1400;  // UDPBufferSize: a packing target, not a hard limit
    std::size_t packet_overhead = 0;   // label header and encryption; reduces the budget
    // How long a member must be dead before its name may move to another address. 0 means never.
    Duration dead_node_reclaim_time = Duration::zero();
    std::size_t max_members = 65536;  // not in memberlist; bounds the table under a flood of names

    // Parts of Lifeguard that none of the numbers above can disable.
    bool buddy_system = true;        // a probe notifies its target of a suspicion
    bool confirm_suspicions = true;  // count and rebroadcast confirmations

    // The extensions described in docs/internals/detection.md. Disabling one restores memberlist's
    // behaviour.
    bool broadcast_at_once = true;
    bool exchange_floods = true;  // use push/pull and direct sends when gossip is overloaded
    bool accuse_first = true;
    // Does not rely on one member's view: delays a verdict on a single report, and verifies the
    // verdicts of others.
    bool second_opinion = true;
    bool notice_own_stall = true;
    // Sends direct corrections to a member that suspects an incarnation we have already refuted,
    // to a restarted member that does not know that we record it as dead or left, and to a member
    // that missed a verdict.
    bool correct_stale = true;
    // Uses the probe schedule shared by all muster agents instead of a random order
    // (swim/probe_schedule.h).
    bool probe_slots = true;
    // Shortens the wait for a direct ack according to the target's measured round-trip time.
    bool measured_timeout = true;
    // Offers recent broadcasts in pings and acks, and requests those that gossip did not deliver
    // (swim/repair.h).
    bool repair = true;
    // Stretches the timers while the acks of several members arrive late (swim/slowdown.h).
    bool slow_down = true;
    // Pings all members when a probe suggests that this node is cut off (swim/sweep.h).
    bool sweep = true;
};

enum class Profile : std::uint8_t { Lan, Wan, Local, Fast };

// Returns the default Config with the profile's timing. Lan, Wan and Local match memberlist. Fast
// exists only in muster. It runs four times as fast as Lan and sends four times as many packets.
Config profile_config(Profile profile);

}  // namespace muster::swim
