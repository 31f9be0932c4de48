// One request of a client of evhttp, and its answer. Thin; for agent/http/server.cpp and
// streams.cpp.
#pragma once

#include <string>
#include <string_view>

#include "agent/http/answer.h"
#include "swim/base/result.h"

struct evbuffer;
struct evhttp_request;

namespace muster::http {

// None of the path's %-escapes is left.
struct Target {
    std::string path;
    Parameters parameters;
};
// The error: it is no URI, holds a zero byte, or names a parameter twice.
Result<Target> read_target(evhttp_request* request);
// Empty: it was not sent.
std::string_view header(evhttp_request* request, const char* name);
// What is set on each answer, whatever it is.
void set_headers(evhttp_request* request, std::string_view type);
// The end of the request.
void send(evhttp_request* request, const Answer& answer);
// The same of a body that is no answer's; its headers are set.
void send(evhttp_request* request, int status, evbuffer* body);

}  // namespace muster::http
