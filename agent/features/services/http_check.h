// The request of an HTTP or HTTPS check. Pure.
#pragma once

#include <string>
#include <vector>

#include "agent/features/services/check.h"

namespace muster::services {

// At most this much of a response is read. Its body is discarded.
inline constexpr std::size_t max_response_size = 64 * 1024;

// Returns true if `path` starts with '/', has at most max_path_size bytes, and can be written into
// a request line as it is.
bool is_http_path(std::string_view path);
// Returns true for 1 to 32 capital letters, except CONNECT.
bool is_http_method(std::string_view method);
// An error never quotes a value.
Result<void> validate_headers(const HttpHeaders& headers);

// Returns `path` as curl sends it: without a fragment, and without the segments "." and "..".
// REQUIRES: `path` starts with '/'.
std::string request_target(std::string_view path);
// Returns the value of the request's header Host.
std::string host_header(const CheckSpec& spec, const Endpoint& target);
// REQUIRES: the path, the method and the headers are valid.
std::string http_request(const CheckSpec& spec, const Endpoint& target);

// An HTTPS check runs curl, so that the agent needs no TLS library. The arguments are constant,
// because every user can read them. The request is in the configuration, which goes to standard
// input. curl prints the heads of the responses as they arrive, and then any error.
std::vector<std::string> curl_arguments();
// curl connects only to `targets`. REQUIRES: `spec` is valid, and `targets` is not empty.
std::string curl_configuration(const CheckSpec& spec, const std::vector<Endpoint>& targets);
// Returns the result if curl has exited without printing a final status.
CheckResult curl_failure(int exit_code, BytesView output);

}  // namespace muster::services
