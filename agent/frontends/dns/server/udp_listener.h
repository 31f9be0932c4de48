// UdpListener receives DNS queries on a datagram socket and sends their responses.
//
// Thread safety: use it on the thread that runs its event base.
#pragma once

#include <memory>

#include "agent/frontends/dns/server/handler.h"
#include "agent/platform/os/descriptor.h"

struct event;
struct event_base;

namespace muster::dns {

class UdpListener {
public:
    // REQUIRES: `socket` is bound and non-blocking.
    UdpListener(os::Descriptor socket, Handler handler);

    // Returns false if resources are exhausted. REQUIRES: `base` outlives this object.
    bool start(event_base* base);

private:
    struct Route;
    void on_readable();
    bool receive();
    void send(Route& route, Bytes response) const;

    os::Descriptor socket_;
    Handler handler_;
    std::unique_ptr<event, void (*)(event*)> readable_;
};

}  // namespace muster::dns
