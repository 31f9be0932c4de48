// Turns a write to the Consul API into a request to the local API, if the client may make it
// (docs/consul.md). Pure.
#pragma once

#include <variant>

#include "agent/frontends/api/protocol/registrations.h"
#include "agent/frontends/consul/request.h"
#include "agent/frontends/registry/config.h"

namespace muster::consul {

// A response means that the write is refused.
using Write =
    std::variant<http::Response, api::Registration, api::DeregisterRequest, api::MaintenanceRequest,
                 api::CheckUpdateRequest, api::CheckRegisterRequest, api::CheckDeregisterRequest>;

bool is_write_path(std::string_view path);
// REQUIRES: is_write_path(request.path)
Write parse_write(const Request& request, const registry::Config& config);

// Returns an error unless the request has the right to write.
Result<void> authorize_write(const Request& request, const registry::Config& config);
// Returns the response to a write that the agent has not performed.
http::Response write_failed(const Error& error);

}  // namespace muster::consul
