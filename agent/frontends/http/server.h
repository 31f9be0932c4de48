// Server is the agent's read-only HTTP server. It serves metrics, health checks, the view and the
// history as JSON, a stream of changes, and the web page. Its thread also runs the DNS responder
// and further listeners (see site.h), with or without its own address.
//
// It runs on its own thread and reaches the agent through read-only connections to the local API.
// The cost of each client and the rate of requests to the agent are bounded, so clients cannot
// delay probes. Clients beyond the connection limit wait to be accepted.
//
// Thread safety: call all methods from one thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "agent/frontends/dns/config.h"
#include "swim/base/endpoint.h"
#include "swim/base/result.h"

namespace muster::services {
struct RoutingTable;
}

namespace muster::http {

class Wakeup;

struct Config {
    Endpoint listen;                 // unspecified: HTTP is off; port 0 picks a free port
    std::vector<std::string> names;  // allowed Host names, besides addresses and localhost
    std::string files;               // the page's directory; empty for the embedded page
    std::size_t max_connections = 2000;
    // Logs a warning, which may repeat. Called on the HTTP thread, never after stop() returns.
    std::function<void(const std::string& text)> warn = {};
    // Runs a task on the agent's thread. It is called under the same conditions as `warn`.
    std::function<void(std::function<void()> task)> post = {};
    // Returns the agent's routing table. It is called through `post`.
    std::function<std::shared_ptr<const services::RoutingTable>()> routing_table = {};
    // Returns a number that rises whenever the agent announces a change. Called on the HTTP thread.
    std::function<std::uint64_t()> revision = [] { return std::uint64_t{0}; };
    // Registers a Wakeup, to be notified whenever that number has risen. Called by start().
    std::function<void(const std::shared_ptr<Wakeup>&)> subscribe = [](const auto& /*wakeup*/) {};
};

struct Site;

class Server {
public:
    Server();
    ~Server();
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    // REQUIRES: start() has not been called.
    void add(Site site);

    // Connections to the local API. The server closes them, even if start() fails. Without HTTP
    // they are all -1.
    using Descriptors = std::array<int, 9>;
    // Starts listening and starts the HTTP thread. Call at most once.
    Result<void> start(const Config& config, const Descriptors& descriptors,
                       const dns::Config& dns_config = {});
    // Closes all connections. Waits at most a second for the thread, even if a disk hangs.
    void stop();
    // These return a listening address with the actual port. REQUIRES: start() has succeeded.
    const Endpoint& bound() const { return bound_; }
    const Endpoint& dns_bound() const { return dns_bound_; }

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;  // shared with the HTTP thread
    std::vector<Site> sites_;     // until start()
    Endpoint bound_;
    Endpoint dns_bound_;
};

}  // namespace muster::http
