#include "agent/frontends/dns/server/server.h"

#include <utility>

#include "agent/platform/os/socket.h"
#include "swim/base/errno_text.h"

namespace muster::dns {

namespace {

struct Sockets {
    os::Descriptor tcp;
    os::Descriptor udp;
};

Result<Sockets> open_sockets(const Endpoint& address) {
    // For port 0, the port that the kernel picks for TCP may be in use for UDP.
    int attempts = address.port() == 0 ? 10 : 1;
    int error = 0;
    do {
        Sockets sockets{os::open_server_socket(address, SOCK_STREAM), {}};
        if (sockets.tcp)
            sockets.udp = os::open_server_socket(os::local_endpoint(sockets.tcp.get()), SOCK_DGRAM);
        if (sockets.udp)
            return sockets;
        error = errno;
    } while (error == EADDRINUSE && --attempts > 0);
    return Error{
        "cannot listen for DNS on " + address.to_string() + ": " + errno_text(error) +
        (error == EACCES ? " (a port below 1024 needs CAP_NET_BIND_SERVICE)" : " (see dns_addr)")};
}

}  // namespace

Server::Server(const Config& config, ZoneSource zone_source)
    : address_(config.listen), zone_source_(std::move(zone_source)), responder_(config) {}

Result<void> Server::start(event_base* base) {
    Result<Sockets> sockets = open_sockets(address_);
    if (!sockets)
        return sockets.error();
    address_ = os::local_endpoint(sockets->tcp.get());
    udp_.emplace(std::move(sockets->udp), std::bind_front(&Server::handle, this));
    tcp_.emplace(std::move(sockets->tcp), std::bind_front(&Server::handle, this));
    if (!udp_->start(base) || !tcp_->start(base))
        return Error{"cannot serve DNS on " + address_.to_string() + ": out of memory"};
    return {};
}

void Server::handle(Bytes query, Transport transport, Reply reply) {
    if (waiting_ == max_waiting_queries) {
        ++counters_.dropped;
        return reply({});
    }
    ++waiting_;
    zone_source_(
        [this, message = std::move(query), transport, send = std::move(reply)](const Zone* zone) {
            --waiting_;
            send(respond(message, transport, zone));
        });
}

Bytes Server::respond(BytesView query, Transport transport, const Zone* zone) {
    std::optional<Response> response = responder_.respond(query, transport, zone);
    if (!response) {
        ++counters_.dropped;
        return {};
    }
    ++counters_.responses[response->rcode];
    if (response->truncated)
        ++counters_.truncated;
    return std::move(response->message);
}

}  // namespace muster::dns
