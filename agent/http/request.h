// Helpers that read an evhttp request and send its response, for server.cpp and sse.cpp.
//
// Thread safety: call these functions on the HTTP thread.
#pragma once

#include <string>
#include <string_view>

#include "agent/http/response.h"
#include "swim/base/result.h"

struct evbuffer;
struct evhttp_request;

namespace muster::http {

// A request's path and query parameters, both percent-decoded.
struct Target {
    std::string path;
    QueryParams parameters;
};
// Fails if the URI is malformed, its path contains a NUL byte, or a parameter is repeated or has
// no value.
Result<Target> read_target(evhttp_request* request);
// Returns the value of a request header, or an empty string if it is absent.
std::string_view header(evhttp_request* request, const char* name);
// Sets Content-Type and the security and caching headers that every response carries.
void set_headers(evhttp_request* request, std::string_view type);
// Sends the response and completes the request. Sends 503 instead if the body would exceed the
// limit on unsent bytes.
void send(evhttp_request* request, const Response& response);
// Sends status 405 with the methods `allowed` in the Allow header, and completes the request.
void refuse_method(evhttp_request* request, const char* allowed, std::string_view error);
// Sends a raw body and completes the request. REQUIRES: set_headers() has been called.
void send(evhttp_request* request, int status, evbuffer* body);

}  // namespace muster::http
