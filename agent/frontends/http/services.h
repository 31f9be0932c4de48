// Derives the responses about services from the agent's list of all instances. Performs no I/O.
#pragma once

#include <string>

#include "agent/frontends/api/protocol/services.h"
#include "agent/frontends/http/query_params.h"

namespace muster::http {

// Returns the instances that match the query's filters, or the error of api::select_instances().
Result<api::ServicesReply> filter_services(const api::ServicesReply& all,
                                           const ServicesQuery& query);

// Returns the JSON of Prometheus's HTTP service discovery, with one target group per instance.
std::string target_groups(const api::ServicesReply& reply);

}  // namespace muster::http
