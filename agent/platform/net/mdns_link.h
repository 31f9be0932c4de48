// MdnsLink has the two mDNS sockets for one interface and address family.
//
// The first is bound to the multicast group at port 5353, which it shares with other responders. It
// cannot take their unicast packets, and cannot be reached from other networks. The second sends
// queries from a random port and receives the responses. Sending never blocks.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "agent/platform/net/asio_fwd.h"
#include "agent/platform/net/host_address.h"
#include "swim/base/result.h"

namespace muster::net {

inline constexpr std::size_t max_mdns_links = 16;

// Returns one of the addresses in `own` for each link on which an agent with these addresses should
// use mDNS.
std::vector<HostAddress> choose_mdns_links(std::vector<HostAddress> own, const Endpoint& bind,
                                           const Endpoint& advertised);

class MdnsLink {
public:
    // Called for each datagram. Returns the response for its sender, or an empty string. It must
    // not destroy the link.
    using Receive = std::function<Bytes(BytesView datagram)>;

    MdnsLink(asio::io_context& loop, const HostAddress& address, Receive receive);
    ~MdnsLink();
    MdnsLink(const MdnsLink&) = delete;
    MdnsLink& operator=(const MdnsLink&) = delete;

    const HostAddress& address() const;
    // Returns false if `address` is not this link's, or its interface has been created again.
    bool serves(const HostAddress& address) const;

    // These send to the group. Each opens its socket if necessary, and starts receiving on it.
    Result<void> announce(BytesView message);
    Result<void> query(BytesView message);

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

}  // namespace muster::net
