// Sends an internal query to all musterd agents and collects their responses. It ends as soon as
// all have responded, so only a silent member makes it take the full timeout. Gossip can miss a
// member, so silent members are asked a second time.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <set>

#include "agent/frontends/api/backend/backend.h"

namespace muster::api {

using NameSet = std::set<Bytes, std::less<>>;

struct BroadcastQuery {
    cluster::QueryRequest query = {};
    std::function<void()> before_send = {};  // optional; called before each attempt
    std::function<void(const cluster::QueryReply&)> on_response = {};
    std::function<const NameSet&()> silent = {};  // returns the members that have not responded
    // Called once. That happens within start() if there is nobody to ask or the query fails.
    std::function<void(const Result<void>&)> done = {};
    std::weak_ptr<const void> client = {};  // once it expires, there is no second attempt
};

class BroadcastQueries {
public:
    // Each one occupies one of the agent's query slots until it times out, even if its client has
    // gone. Read-only clients get fewer and cannot shorten them at will, so that they cannot drown
    // out the cluster's other queries.
    static constexpr int max_running = 512;
    static constexpr int max_running_for_readers = 32;
    static constexpr Duration min_timeout = std::chrono::milliseconds(200);
    static constexpr Duration max_timeout = std::chrono::minutes(1);

    // REQUIRES: `backend` outlives this object and its queries.
    explicit BroadcastQueries(Backend& backend) : backend_(&backend) {}

    // Returns why a query with this timeout cannot start now, if so.
    Result<void> check(Duration timeout, bool may_write) const;
    void start(BroadcastQuery query);

    struct AliveMembers {
        NameSet musterds;  // only these respond
        NameSet others;
    };
    AliveMembers alive_members() const;

private:
    Backend* backend_;
    // Each running query holds a copy, so the use count is their number plus one.
    std::shared_ptr<const int> slot_ = std::make_shared<const int>(0);
};

}  // namespace muster::api
