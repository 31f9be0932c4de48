// TcpListener serves DNS over TCP (RFC 7766). A connection may send many queries. The next one is
// handled only once the previous response is sent, so a client that does not read costs little.
//
// Thread safety: use it on the thread that runs its event base.
#pragma once

#include <chrono>
#include <list>
#include <memory>

#include "agent/frontends/dns/server/handler.h"
#include "agent/platform/os/descriptor.h"

struct event;
struct event_base;

namespace muster::dns {

class TcpListener {
public:
    // A further connection replaces the one that has gone longest without a query.
    static constexpr std::size_t max_connections = 64;
    static constexpr std::chrono::seconds idle_timeout{10};

    // REQUIRES: `socket` is listening and non-blocking.
    TcpListener(os::Descriptor socket, Handler handler);

    // Returns false if resources are exhausted. REQUIRES: `base` outlives this object.
    bool start(event_base* base);
    std::size_t connections() const { return connections_.size(); }

private:
    struct Connection;
    void accept();
    void serve_next(Connection& connection);
    void close(const Connection& connection);

    os::Descriptor socket_;
    Handler handler_;
    event_base* base_ = nullptr;
    std::unique_ptr<event, void (*)(event*)> acceptable_;
    std::unique_ptr<event, void (*)(event*)> retry_timer_;
    std::list<std::shared_ptr<Connection>> connections_;  // the least recently used first
};

}  // namespace muster::dns
