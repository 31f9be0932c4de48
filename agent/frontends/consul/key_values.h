// Consul's plain key/value routes, which serve the shared settings (docs/settings.md). Pure.
#pragma once

#include <span>

#include "agent/frontends/api/protocol/kv.h"
#include "agent/frontends/consul/request.h"

namespace muster::consul {

inline constexpr std::string_view kv_path = "/v1/kv/";

// Returns the error for a request that needs a guarantee that the settings lack, or else nullopt.
std::optional<http::Response> refuse_kv_feature(const Request& request);
// Returns the response to a read, without the headers about its index. REQUIRES: `entries` are
// sorted by key.
http::Response read_key_values(const Request& request, std::span<const api::KvEntry> entries);

}  // namespace muster::consul
