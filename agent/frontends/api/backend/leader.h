// What the local API needs to report the leader and to make election requests.
#pragma once

#include <functional>

#include "agent/core/election/leader_status.h"
#include "agent/core/election/request.h"

namespace muster::api {

class LeaderBackend {
public:
    virtual ~LeaderBackend() = default;

    // Returns what this agent knows about the leader right now.
    virtual election::LeaderStatus leader() const = 0;
    virtual void leader_request(const election::Request& request,
                                std::function<void(const election::Reply&)> done) = 0;
};

}  // namespace muster::api
