// ZoneCache supplies the DNS responder's zone from the agent's local API. It fetches the members
// only when a query arrives, and at most once per cache period, so the agent's load does not grow
// with the rate of queries. It fetches the instances only if the view has changed.
//
// Thread safety: call all methods on the HTTP thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "agent/api/protocol/members.h"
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
    using SharedZone = std::shared_ptr<const dns::Zone>;
    using Cache = ReplyCache<SharedZone>;  // a failure is cached too, as null
    using Done = std::function<void(Result<SharedZone>)>;

    void fetch(const Done& done);
    void rebuild(api::MembersReply members, const Done& done);

    os::Clock& clock_;
    ApiClient& client_;
    Cache cache_;
    SharedZone zone_;
    std::optional<std::uint64_t> index_;  // `zone_` is current while the view has this index
};

}  // namespace muster::http
