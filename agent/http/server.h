// HTTP, for monitoring and browsers: metrics, health, the view and the history in JSON, changes as
// they come, and the page. Read only.
//
// It has a thread of its own, on which everything here happens, and asks the agent over a few
// connections to its local API that may change nothing. Whatever a client does, it costs a bounded
// amount here, and one question now and then there: no probe is late for it. How many clients there
// are is bounded too: beyond that they wait to be accepted.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "swim/base/endpoint.h"
#include "swim/base/result.h"

namespace muster::http {

struct Config {
    Endpoint listen;                 // port 0: a free one
    std::vector<std::string> names;  // by which it may be asked for, beside addresses and localhost
    std::string files;               // the page's directory; empty: there is no page
    std::size_t connections = 2000;
    // Says something to a person, again and again; on HTTP's thread, until stop() is over.
    std::function<void(const std::string& text)> warn = {};
};

class Server {
public:
    Server();
    ~Server();
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    // Listens, and begins. The descriptors are connections to the API, and are closed at the end.
    // The error says what to do. Once.
    using Descriptors = std::array<int, 6>;
    std::optional<Error> start(const Config& config, const Descriptors& descriptors);
    // What is open is closed. Bounded, also when a disk hangs.
    void stop();
    // With the real port. REQUIRES: started.
    const Endpoint& bound() const { return bound_; }

private:
    struct Parts;
    std::shared_ptr<Parts> parts_;  // its thread has it too
    Endpoint bound_;
};

}  // namespace muster::http
