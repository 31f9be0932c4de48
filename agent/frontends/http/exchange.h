// Exchange is one HTTP request and the means to answer it, at once or later.
//
// No idle limit applies while a request waits for its response. An exchange stays safe to use after
// its client has gone: it then has no headers, and a response is discarded.
//
// Thread safety: call all methods on the HTTP thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "agent/frontends/http/libevent.h"
#include "agent/frontends/http/request.h"

namespace muster::http {

class Exchange {
public:
    Exchange(evhttp_request* request, Target target);
    Exchange(const Exchange&) = delete;
    Exchange& operator=(const Exchange&) = delete;

    std::string_view method() const { return method_; }  // such as "GET"
    const Target& target() const { return target_; }
    const std::string& body() const { return body_; }
    // Returns a request header, or an empty string if it is absent. The result is valid until the
    // caller responds or returns to the event loop.
    std::string_view header(const char* name) const;
    // Returns the client's socket. REQUIRES: is_open()
    int socket() const;
    // Returns true if that is a Unix socket. REQUIRES: is_open()
    bool is_local() const;

    // Returns true until the request is answered or its client is known to have gone.
    bool is_open() const { return request_ != nullptr; }
    void respond(const Response& response);
    // Calls `gone` from the event loop if the client leaves before the response, but not when the
    // server stops.
    void on_client_gone(std::function<void()> gone) { on_gone_ = std::move(gone); }
    // Hands the request to a caller that responds through evhttp itself. `closed` is called if the
    // connection closes before its next request. REQUIRES: is_open()
    evhttp_request* release(std::function<void()> closed = {});

    // The remaining methods are for Listener. This one frees the connection if the client leaves
    // before the response.
    void watch_client();
    // Returns true if a TCP client that awaits its response has closed its sending side. It has
    // probably left, but only a write could show that.
    bool may_be_abandoned() const { return is_open() && is_half_closed_; }
    // The connection is being freed.
    void on_close(bool notify);

private:
    void check_client();

    evhttp_request* request_;
    std::string_view method_;
    Target target_;
    std::string body_;
    std::function<void()> on_gone_;
    Owned<event> watcher_;
    bool is_half_closed_ = false;
};

using SharedExchange = std::shared_ptr<Exchange>;

}  // namespace muster::http
