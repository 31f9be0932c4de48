// The readiness check of `muster service run`. It runs in this process and as its user, because an
// API client must not make the agent connect to an address or run a command.
#pragma once

#include <string>

#include "swim/base/endpoint.h"

namespace muster::cli {

// What an instance needs besides an open port. Both parts may be empty.
struct Readiness {
    std::string path = {};     // must return a 2xx status
    std::string command = {};  // must exit with 0 in /bin/sh
};

// Makes one attempt, which ends early if `cancel_fd` becomes readable. The error says why the
// instance at `endpoint` is not ready.
Result<void> check_readiness(const Readiness& readiness, const Endpoint& endpoint, int cancel_fd);

}  // namespace muster::cli
