// Server answers DNS queries over UDP and TCP on one port. It runs on its owner's event loop and
// gets the zone from its owner.
//
// Thread safety: after start(), use it only on the thread that runs the event base.
#pragma once

#include <functional>
#include <optional>

#include "agent/frontends/dns/config.h"
#include "agent/frontends/dns/counters.h"
#include "agent/frontends/dns/server/tcp_listener.h"
#include "agent/frontends/dns/server/udp_listener.h"

namespace muster::dns {

class Server {
public:
    // Receives the current zone, or null if it is not known. The zone is valid during the call.
    using UseZone = std::function<void(const Zone*)>;
    // Must call its argument once, during the call or later, unless the server is destroyed first.
    using ZoneSource = std::function<void(UseZone)>;

    // Further queries are dropped while this many wait for the zone.
    static constexpr std::size_t max_waiting_queries = 1024;

    Server(const Config& config, ZoneSource zone_source);
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    // Binds the sockets. Call once. REQUIRES: `base` outlives this object.
    Result<void> start(event_base* base);

    // Returns the listening address with the actual port. REQUIRES: start() has succeeded.
    const Endpoint& bound() const { return address_; }
    std::size_t connections() const { return tcp_ ? tcp_->connections() : 0; }
    const Counters& counters() const { return counters_; }

private:
    void handle(Bytes query, Transport transport, Reply reply);
    Bytes respond(BytesView query, Transport transport, const Zone* zone);

    Endpoint address_;
    ZoneSource zone_source_;
    Responder responder_;
    Counters counters_;
    std::size_t waiting_ = 0;
    std::optional<UdpListener> udp_;
    std::optional<TcpListener> tcp_;
};

}  // namespace muster::dns
