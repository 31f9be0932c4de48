// Serves Consul's discovery API on the HTTP thread, as a client of the agent's local API.
#pragma once

#include <cstddef>
#include <memory>

#include "agent/frontends/consul/config.h"
#include "agent/frontends/http/site.h"
#include "agent/frontends/http/wakeup.h"
#include "agent/frontends/registry/config.h"

namespace muster::consul {

class KvMailbox;

// The agent's thread reports changes through these.
struct Feeds {
    std::shared_ptr<http::Wakeup> view = {};   // notified when the routing table may have changed
    std::shared_ptr<KvMailbox> settings = {};  // null if the settings are not served
};

inline constexpr std::size_t read_connections = 1;
inline constexpr std::size_t write_connections = 3;

// Opens the listening socket. The caller must add `read_connections` read-only API connections,
// and then, if `writes` are enabled, `write_connections` that may register. If `config.kv` is
// KvMode::Write, one follows that may make changes.
Result<http::Site> open_site(const Config& config, const registry::Config& writes,
                             const Feeds& feeds);

}  // namespace muster::consul
