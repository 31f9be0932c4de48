// What the local API needs to relay requests about locks and jobs to the leader.
#pragma once

#include <functional>

#include "agent/features/locks/request.h"

namespace muster::api {

class LockBackend {
public:
    using Done = std::function<void(const locks::Reply&)>;

    virtual ~LockBackend() = default;

    // Returns a function that stops relaying the request, for when its client has gone. That
    // function may be called at any time, even after the request has completed or from a
    // destructor at shutdown.
    virtual std::function<void()> lock_request(const locks::Request& request, Done done) = 0;
};

}  // namespace muster::api
