// Sends user events and queries for client::Agent.
//
// Repeating such a request would deliver it twice, so these functions never do. Each opens a new
// connection, because an idle one may have been closed by a restart of the agent. They throw
// client::Error if the agent stays down, refuses the request or fails before it has replied.
#pragma once

#include "agent/client/muster/client.h"
#include "agent/frontends/api/protocol/messaging.h"

namespace muster::client {

void send_event_once(const Options& options, const api::EventRequest& request);
// Blocks until the query has ended.
QueryResult run_query_once(const Options& options, const api::QueryRequest& request);

}  // namespace muster::client
