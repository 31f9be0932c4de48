// Agent is one running member. It builds the parts in agent/runtime and agent/controllers, and
// fixes the order in which they start, tick, perform the node's effects and stop. It makes no
// decisions about membership: the node does.
//
// Thread safety: call all methods on the thread that calls run().
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/controllers/agent_status.h"
#include "agent/controllers/reloaded_config.h"
#include "agent/core/node/node.h"
#include "agent/features/history/retention.h"
#include "agent/features/hooks/spec.h"
#include "agent/features/services/routing_config.h"
#include "agent/features/services/spec.h"
#include "agent/frontends/api/backend/backend.h"
#include "agent/frontends/api/server/config.h"
#include "agent/frontends/consul/config.h"
#include "agent/frontends/dns/config.h"
#include "agent/frontends/http/server.h"
#include "agent/frontends/registry/config.h"
#include "agent/platform/log/log.h"
#include "agent/platform/net/interface_binding.h"
#include "swim/base/endpoint.h"
#include "swim/base/result.h"
#include "swim/base/token_bucket.h"
#include "swim/wire/keyring.h"
#include "swim/wire/seal.h"

namespace muster {

// The exit code when the cluster has evicted this host, or most members consider its name to be
// another host's. A restart with the same configuration would fail in the same way.
inline constexpr int exit_code_rejected = 3;

struct AgentConfig {
    // The agent fills in advertise, bind_port, packet_overhead, has_seeds, services and the seed.
    NodeConfig node;
    Endpoint bind;                      // port 0 selects a port that is free for UDP and TCP
    std::optional<Endpoint> advertise;  // port 0 means the bound port; may have only a port
    bool prefer_ipv4 = false;           // with a dual-stack bind, use IPv6 only where IPv4 fails
    std::vector<std::string> seeds;     // in the syntax of agent/platform/net/seed.h
    std::vector<std::string> join_command;  // prints seeds; may be empty
    std::string discover;                   // the cluster's name in mDNS; empty: mDNS is off
    Bytes label;                            // empty: packets carry no label
    swim::Keyring keyring;                  // empty: gossip is not encrypted
    std::string keyring_file;               // where key changes are saved; may be empty
    bool keyring_was_lost = false;          // keyring_file was missing and has been created again
    swim::Verify verify;
    bool allows_unencrypted = false;  // the operator accepts gossip that is not encrypted
    std::optional<net::InterfaceBinding> interface;  // set if `bind` was chosen from an interface
    api::ServerConfig api;
    history::Retention retention;
    std::optional<http::Config> http;       // nullopt: HTTP is not served
    std::string http_socket;                // the path; empty: commands are not served over HTTP
    std::vector<std::string> http_origins;  // the web origins that may post to http_socket
    bool http_check_output = false;         // http_addr may show why an instance's check fails
    api::RemoteAccess remote_access = api::RemoteAccess::Change;
    dns::Config dns;
    consul::Config consul;
    registry::Config registration;
    services::RoutingConfig routing;
    std::string data_dir;  // must exist; empty: no state is stored
    std::string version;
    TokenBucket::Limits event_limits;  // for user events from local clients
    std::vector<hooks::Spec> hooks;
    std::string runner_socket;  // for hooks with `user`; empty: the agent switches the user itself
    std::vector<services::Spec> services;
    std::vector<api::ConfigEntry> entries;  // the configuration as `muster config` shows it
    ReadConfig reload;                      // null if the configuration cannot be reloaded
    std::function<void()> on_reloaded;  // runs on the event loop when a reload ends; may be null
    CompareConfigFiles compare_files;   // null if no file can be read again
};

class Agent {
public:
    // REQUIRES: log outlives the agent.
    Agent(AgentConfig config, Log& log);
    ~Agent();

    // Binds the sockets, opens the stored state and the API, and starts the node. Call once.
    Result<void> start();
    // Calls `on_readable` on the event loop whenever fd is readable. The daemon uses this for
    // signals. REQUIRES: fd stays open until the agent is destroyed.
    void watch(int fd, std::function<void()> on_readable);
    // Runs the event loop until the agent stops. Returns the exit code.
    int run();

    // Leaves gracefully. run() then returns 0 within a bounded time, even if no peer responds.
    void leave();
    // Resigns leadership, saves the state and makes run() return 0, without leaving. Peers keep the
    // agent as a member until their failure detection times out. Takes at most one lease plus the
    // hooks' grace period.
    void stop_for_restart();
    // Makes run() return at once. Peers detect this as a failure.
    void stop(int exit_code);
    // Begins to reload the configuration. The outcome is logged.
    void reload();

    // The following methods require a started agent.

    AgentStatus status() const;
    // Returns the longest that leave() can take, not counting hooks.
    Duration longest_leave() const;
    // Returns the gossip address, with the actual port.
    Endpoint bound() const;
    // Returns the interfaces that the API server uses.
    api::Backend& backend();

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace muster
