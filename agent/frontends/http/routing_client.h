// RoutingClient fetches the agent's routing table for the HTTP thread. The table is immutable, so
// the threads share it. A copy through the API would cost time and memory for every instance.
//
// Thread safety: call all methods on the HTTP thread.
#pragma once

#include <functional>
#include <memory>

#include "agent/features/services/routing_table.h"
#include "agent/frontends/http/libevent.h"

namespace muster::http {

using SharedTable = std::shared_ptr<const services::RoutingTable>;
// Makes the agent's thread call `deliver` with its current table, unless the agent is stopping.
using TableSource = std::function<void(std::function<void(SharedTable)> deliver)>;

class RoutingClient {
public:
    // REQUIRES: `base` outlives this object.
    RoutingClient(event_base* base, TableSource source);
    RoutingClient(const RoutingClient&) = delete;
    RoutingClient& operator=(const RoutingClient&) = delete;

    // Calls `done` once, after this call returns, unless this object is destroyed first. The table
    // is null if the agent does not respond in time. REQUIRES: no other fetch is in progress.
    void fetch(std::function<void(SharedTable)> done);

private:
    struct Mailbox;

    void finish();

    const TableSource source_;
    const std::shared_ptr<Mailbox> mailbox_;  // shared with the agent's thread
    const Owned<event> arrival_;
    std::function<void(SharedTable)> done_;
};

}  // namespace muster::http
