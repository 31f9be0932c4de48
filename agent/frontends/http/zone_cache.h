// ZoneCache supplies the DNS responder's zone from the agent's routing table. It fetches the table
// only when a query arrives, and at most once per cache period, so the agent's load does not grow
// with the rate of queries.
//
// Thread safety: call all methods on the HTTP thread.
#pragma once

#include <functional>
#include <memory>

#include "agent/frontends/dns/zone.h"
#include "agent/frontends/http/reply_cache.h"
#include "agent/frontends/http/routing_client.h"
#include "agent/platform/os/clock.h"

namespace muster::http {

class ZoneCache {
public:
    // REQUIRES: `base` and `clock` outlive this object.
    ZoneCache(event_base* base, os::Clock& clock, TableSource source);

    // Calls `use` once, during the call or later. The zone is null if the agent has not joined yet
    // or does not reply.
    void get(std::function<void(const dns::Zone*)> use);

private:
    using SharedZone = std::shared_ptr<const dns::Zone>;
    using Cache = ReplyCache<SharedZone>;  // a failure is cached too, as null

    void fetch(const std::function<void(Result<SharedZone>)>& done);

    os::Clock& clock_;
    RoutingClient client_;
    Cache cache_;
    SharedTable table_;
    SharedZone zone_;  // of `table_`
};

}  // namespace muster::http
