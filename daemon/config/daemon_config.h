// The parsed configuration of the daemon. daemon/config/options.cpp maps each option to a field.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "agent/agent.h"
#include "agent/core/election/config.h"
#include "agent/platform/log/log.h"
#include "swim/config.h"

namespace muster {

inline constexpr std::uint16_t default_port = 7946;
inline constexpr std::uint16_t default_rpc_port = 7373;
inline constexpr std::uint16_t default_http_port = 7374;

// The [service] table: startup and shutdown under a service manager.
struct ServiceConfig {
    // An agent with seeds reports readiness once it has met another member, or after this timeout.
    Duration ready_timeout = std::chrono::seconds(10);
    // If false, SIGTERM only transfers leadership and does not leave the cluster.
    bool leave_on_shutdown = true;
};

// Where the configuration names an address instead of giving it. An address that was given as
// NAME[:PORT] or :PORT has only its port until resolve_addresses() fills it in at startup.
struct AddressNames {
    std::string interface;
    std::string bind;
    std::string advertise;
    std::string rpc;
    std::string http;
    std::string dns;
    std::string consul;
};

struct DaemonConfig {
    DaemonConfig() { agent.node.election.emplace(); }

    election::Config& election() { return agent.node.election->config; }
    const election::Config& election() const { return agent.node.election->config; }

    // Options are parsed directly into the agent's configuration. In agent.hooks, Serf's event
    // handlers precede the [[hook]] tables.
    AgentConfig agent;
    // Becomes agent.http if `serves_http` is set. It is kept apart because only http_addr enables
    // the server, and the other HTTP options may be set without it.
    http::Config http;
    bool serves_http = false;
    bool serves_dns = false;     // agent.dns.listen may have only its port so far
    bool serves_consul = false;  // likewise for agent.consul.listen
    AddressNames names;
    // Names or numbers, as configured. agent.api has their IDs.
    std::vector<std::string> app_users;
    std::vector<std::string> lock_users;
    std::vector<std::string> lock_groups;
    LogConfig log;
    ServiceConfig service;
    swim::Profile profile = swim::Profile::Lan;  // the base values of agent.node.swim
    std::string identity_file;                   // as configured
    bool identity_is_unreadable = false;  // for --validate: this user cannot see if there is one
    bool keys_are_unchecked = false;      // for --validate: they are in an unsafe data directory
    bool ephemeral = false;               // keep no state; agent.data_dir is then empty
    bool allow_unencrypted = false;       // start without keys; see open_gossip.h
    bool uses_encrypt_key = false;   // agent.keyring_file, if any, was derived from encrypt_key
    bool seeds_keyring = false;      // agent.keyring must be saved to create agent.keyring_file
    std::vector<std::string> notes;  // warnings about keys and addresses, logged at startup
};

}  // namespace muster
