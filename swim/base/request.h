// Identifies a client's request to the node, and reports its outcome.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "swim/base/endpoint.h"

namespace muster {

// Identifies a request from the moment it is given to the node until its outcome. The caller
// chooses it.
using RequestId = std::uint64_t;

// How a request ended. Exactly one per request that was accepted.
struct RequestDone {
    RequestId request = 0;
    struct Failure {
        Endpoint peer;
        std::string error;
    };
    std::size_t succeeded = 0;      // join: members reached and merged
    std::vector<Failure> failures;  // join: those that were not
    std::string error;              // empty: done
    std::uint64_t ltime = 0;        // user event, query: its Lamport time
};

}  // namespace muster
