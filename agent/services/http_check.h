// The request of an HTTP check, and the verdict on its response. Pure.
#pragma once

#include <optional>
#include <string>

#include "agent/services/check.h"

namespace muster::services {

// Returns true if `path` starts with '/', has at most max_path_size bytes, and can be written into
// a request line as it is.
bool is_http_path(std::string_view path);

// REQUIRES: is_http_path(path)
std::string http_request(const Endpoint& target, const std::string& path);

// Returns the result for the bytes received so far, or nullopt if more are needed. `ended` is true
// if the server has closed the connection. The check passes if the status is 2xx.
std::optional<CheckResult> http_result(BytesView received, bool ended);

}  // namespace muster::services
