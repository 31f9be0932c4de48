// The mDNS messages with which the agents of one cluster find each other. They are compatible with
// `serf agent -discover NAME`: a PTR query for _serf_NAME._tcp.local, and a unicast response with
// the PTR, SRV, address and TXT records of one agent. Pure.
#pragma once

#include <optional>
#include <string>

#include "agent/frontends/dns/message.h"
#include "swim/base/endpoint.h"
#include "swim/base/result.h"

namespace muster::dns {

// Fails if `cluster` cannot be part of the service's name.
Result<void> check_mdns_cluster(std::string_view cluster);

class MdnsService {
public:
    // REQUIRES: `cluster` passes check_mdns_cluster(), and `node` is not empty.
    MdnsService(const std::string& cluster, BytesView node);

    Bytes query() const;
    // Returns the query in `message` if it asks for this cluster. As in Serf, letter case matters.
    std::optional<Query> read_query(BytesView message) const;

    // Returns the response of an agent that can be joined at `self`.
    Bytes response(const Query& query, const Endpoint& self) const;
    // Returns an unsolicited response for the multicast group. It has no TXT record, so Serf
    // ignores it. Serf would otherwise join this agent without checking the cluster's name.
    Bytes announcement(const Endpoint& self) const;
    // Returns the gossip address in a response or announcement for this cluster. Hosts may share a
    // host name, so the SRV and address records must be in the same message.
    std::optional<Endpoint> read_peer(BytesView message) const;

private:
    void add_records(const Endpoint& self, ResponseBuilder& out) const;

    // All three are in wire form.
    Bytes service_;
    Bytes instance_;
    Bytes text_;
};

}  // namespace muster::dns
