// EventAudit sends the user events of a life storm, and checks every delivery against the rules in
// docs/internals/events.md:
//
// - An event that is sent in a whole cluster reaches every member.
// - No host delivers an event twice, unless it has lost its data directory.
// - No host delivers an event that was sent in another cluster, or by another host outside any.
// - No invited cluster takes over the event clock of a host that it enrols.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "tests/sim/life/fleet.h"

namespace muster::sim {

class EventAudit {
public:
    // REQUIRES: `sim` does not run after this object is destroyed.
    EventAudit(Sim& sim, std::vector<const Fleet*> fleets, Credentials credentials);

    // Sends one event, and returns its payload, which is unique.
    Bytes send(HostId host);
    // Sends events from up to three hosts at once, and runs until all members have them. Returns
    // their payloads. REQUIRES: the fleet is one cluster.
    std::vector<Bytes> exchange(const Fleet& fleet);
    // Runs until the host has delivered these events. Fails the test if it does not.
    void await(HostId host, const std::vector<Bytes>& payloads);

    // Call when the host loses its data directory.
    void forget_deliveries(HostId host) { delivered_.erase(host); }
    // Fails the test if the host later delivers an event that has already been sent.
    void forbid_earlier_events(HostId host) { first_allowed_[host] = sent_.size(); }

private:
    struct Sent {
        std::size_t number = 0;
        HostId sender = 0;
        const Fleet* fleet = nullptr;  // null if the sender was in none
    };

    const Fleet* fleet_of(HostId host) const;
    void note_time(HostId host, const cluster::IncomingEvent& event);
    void check(HostId host, const cluster::IncomingEvent& event);

    Sim& sim_;
    const std::vector<const Fleet*> fleets_;
    const Credentials credentials_;
    std::map<Bytes, Sent> sent_;  // by payload
    std::map<const Fleet*, cluster::LamportTime> latest_time_;
    std::map<HostId, std::set<Bytes>> delivered_;
    std::map<HostId, std::size_t> first_allowed_;  // a Sent::number
};

}  // namespace muster::sim
