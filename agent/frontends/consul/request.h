// A request to the Consul API as a plain value, and its error responses. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agent/frontends/http/response.h"

namespace muster::consul {

struct Request {
    std::string method = "GET";
    std::string path = {};  // percent-decoded
    // Decoded, in order. A name may repeat, and a bare name has an empty value.
    std::vector<std::pair<std::string, std::string>> parameters = {};
    // Headers; empty if absent.
    std::string consul_token = {};
    std::string authorization = {};
    std::string origin = {};
    std::string accept = {};
    std::string body = {};

    // Returns the first value of a parameter, or nullopt if it is absent.
    std::optional<std::string_view> parameter(std::string_view name) const;
};

// Returns `text` as plain text, which Consul's clients copy into their own errors.
http::Response error_response(int status, std::string_view text);
// Adds the headers that a blocking query needs.
void add_index_headers(http::Response& response, std::uint64_t index);
// Returns the response to a request for a `feature` of Consul that muster lacks.
http::Response unsupported(std::string_view feature);

}  // namespace muster::consul
