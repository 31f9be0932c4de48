// HttpFrontend opens the configured HTTP and DNS listeners, which share a thread. That thread is a
// client of the local API, connected through socket pairs, and shares the routing table. HTTP on
// the API's own socket gets a second such thread, with its first request.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <cstddef>

#include "agent/agent.h"
#include "agent/frontends/api/server/server.h"
#include "agent/frontends/http/server.h"
#include "agent/runtime/event_loop.h"
#include "agent/runtime/listeners/command_socket.h"
#include "agent/runtime/listeners/consul_feed.h"
#include "agent/runtime/listeners/revision.h"
#include "agent/runtime/notice_log.h"
#include "agent/runtime/route_monitor.h"

namespace muster {

class HttpFrontend {
public:
    // REQUIRES: the arguments outlive this object.
    HttpFrontend(const AgentConfig& config, EventLoop& loop, Log& log, NoticeLog& notices,
                 RouteMonitor& routes, Revision& revision, ConsulFeed& consul_feed)
        : config_(config),
          loop_(loop),
          log_(log),
          notices_(notices),
          routes_(routes),
          revision_(revision),
          consul_feed_(consul_feed) {}

    // Starts no thread if no listener is configured. REQUIRES: `api_server` outlives this object.
    Result<void> start(api::Server& api_server);
    void stop();

private:
    // Raises the descriptor limit for a listener's clients. Returns how many of them fit.
    std::size_t reserve_clients(std::size_t requested, std::size_t descriptors_each = 1);
    void add(http::Site site);
    Result<void> add_consul(api::Server& api_server);
    Result<http::Server::Descriptors> connect_reads(api::Server& api_server) const;
    // Returns how many HTTP clients fit on the API's socket. The first call reserves them.
    std::size_t inlet_capacity();
    Result<void> open_inlet(api::Server& api_server);
    http::Config server_config();
    void log_addresses();

    const AgentConfig& config_;
    EventLoop& loop_;
    Log& log_;
    NoticeLog& notices_;
    RouteMonitor& routes_;
    Revision& revision_;
    ConsulFeed& consul_feed_;
    std::size_t client_descriptors_ = 0;
    std::size_t inlet_capacity_ = 0;
    bool has_sites_ = false;
    CommandSocket command_socket_;
    http::Server server_;
    std::shared_ptr<http::Inlet> inlet_;  // null until the API socket gets an HTTP request
    http::Server inlet_server_;
};

}  // namespace muster
