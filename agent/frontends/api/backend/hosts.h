// What the local API needs to read and replace the host list.
#pragma once

#include <functional>

#include "agent/frontends/api/protocol/hosts.h"

namespace muster::api {

class HostBackend {
public:
    using Done = std::function<void(const HostsReply&)>;

    virtual ~HostBackend() = default;

    virtual void list(const HostsRequest& request, Done done) = 0;
    virtual Result<HostsPublishReply> publish(const HostsPublishRequest& request) = 0;
};

}  // namespace muster::api
