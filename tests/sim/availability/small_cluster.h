// SmallCluster runs members the way most users do: with default settings, a data directory, seeds,
// voters, a ring and one instance of the service "web" on each host.
#pragma once

#include <deque>
#include <vector>

#include "agent/sim/world.h"

namespace muster::sim {

class SmallCluster {
public:
    // Returns the options for the world.
    static Options options();

    // Starts `size` members and lets them settle. REQUIRES: `world` is empty, and does not run
    // after this object is destroyed.
    SmallCluster(World& world, std::size_t size);
    SmallCluster(const SmallCluster&) = delete;
    SmallCluster& operator=(const SmallCluster&) = delete;

    // A firewall drops packets. When a link is down, they wait in the sender's ARP queue instead,
    // and the latest ones arrive after the repair.
    enum class Fault : std::uint8_t { Firewall, LinkDown };
    // Cuts `side` off from the other hosts.
    void partition(const Hosts& side, Fault fault);
    // Cuts every host off from every other.
    void fail_switch(Fault fault);
    void repair();

    // Stops an agent without a leave, as for an upgrade.
    void stop_for_restart(HostId host);
    // Stops an agent with a graceful leave.
    void leave(HostId host);
    // Gives every host a new address, and updates the seeds. REQUIRES: no agent runs.
    void renumber();

    const Hosts& hosts() const { return hosts_; }
    std::size_t voters() const { return hosts_.size() >= 3 ? 3 : 1; }
    // Returns true if every running member reports every other as alive at its current address.
    bool is_whole() const;

private:
    struct QueuedDatagram {
        TimePoint sent;
        HostId from = 0;
        HostId to = 0;
        Bytes bytes;
    };

    void set_seeds();
    void expire_arp_queue();

    World& world_;
    Hosts hosts_;
    Fault fault_ = Fault::Firewall;
    std::deque<QueuedDatagram> arp_queue_;
};

}  // namespace muster::sim
