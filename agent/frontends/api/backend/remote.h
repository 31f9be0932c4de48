// What the local API needs to run commands on other members.
#pragma once

#include <functional>

#include "agent/frontends/api/protocol/forward.h"

namespace muster::api {

class RemoteBackend {
public:
    using Done = std::function<void(const ForwardReply&)>;

    virtual ~RemoteBackend() = default;

    // REQUIRES: the request is valid, and the client may run its command.
    virtual void forward(const ForwardRequest& request, Done done) = 0;
};

}  // namespace muster::api
