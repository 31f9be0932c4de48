// Helpers that read an evhttp request and send its response.
//
// Thread safety: call these functions on the HTTP thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/frontends/http/response.h"
#include "swim/base/result.h"

struct evbuffer;
struct evhttp_request;

namespace muster::http {

// A request's path and query parameters, both percent-decoded.
struct Target {
    struct Parameter {
        std::string name;
        std::optional<std::string> value;  // nullopt without "="
    };

    std::string path;
    std::vector<Parameter> parameters;  // in the order of the request

    // Fails if a parameter is repeated or has no value.
    Result<QueryParams> unique_parameters() const;
};
// Fails if the URI is malformed or its path contains a NUL byte.
Result<Target> read_target(evhttp_request* request);
// Returns the method's name, or an empty string for one that no listener allows.
std::string_view method_of(evhttp_request* request);
// Returns the value of a request header, or an empty string if it is absent.
std::string_view header(evhttp_request* request, const char* name);
// Sets Content-Type and the security and caching headers that every response carries.
void set_headers(evhttp_request* request, std::string_view type);
// Sends the response and completes the request. Sends 503 instead if the body would exceed the
// limit on unsent bytes.
void send(evhttp_request* request, const Response& response);
// Sends a raw body and completes the request. REQUIRES: set_headers() has been called.
void send(evhttp_request* request, int status, evbuffer* body);

}  // namespace muster::http
