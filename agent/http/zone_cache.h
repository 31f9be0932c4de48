// ZoneCache supplies the DNS responder's zone from the agent's local API. It fetches the services
// only when a query needs them, and at most once per cache period, so the agent's load does not
// grow with the rate of queries.
//
// Thread safety: call all methods on the HTTP thread.
#pragma once

#include <functional>
#include <optional>

#include "agent/dns/zone.h"
#include "agent/http/api_client.h"
#include "agent/http/reply_cache.h"

namespace muster::http {

class ZoneCache {
public:
    // REQUIRES: `clock` and `client` outlive this object, and `client` completes no request after
    // this object is destroyed.
    ZoneCache(os::Clock& clock, ApiClient& client);

    // Calls `use` once, during the call or later. The zone is null if the agent has not joined yet
    // or does not reply.
    void get(std::function<void(const dns::Zone*)> use);

private:
    // A failure is cached too, as nullopt.
    using Cache = ReplyCache<std::optional<dns::Zone>>;

    os::Clock& clock_;
    Cache cache_;
};

}  // namespace muster::http
