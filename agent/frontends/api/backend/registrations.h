// What the local API needs to serve registered instances.
#pragma once

#include <functional>

#include "agent/frontends/api/protocol/registrations.h"

namespace muster::api {

class RegistrationBackend {
public:
    using Done = std::function<void(const Result<RegistrationReply>&)>;

    virtual ~RegistrationBackend() = default;

    // Calls `done` during this call, unless a host name has to be looked up.
    virtual void add(const Registration& registration, Done done) = 0;
    virtual Result<RegistrationReply> apply(const DeregisterRequest& request) = 0;
    virtual Result<RegistrationReply> apply(const MaintenanceRequest& request) = 0;
    virtual Result<RegistrationReply> apply(const CheckUpdateRequest& request) = 0;
    virtual Result<RegistrationReply> apply(const CheckRegisterRequest& request) = 0;
    virtual Result<RegistrationReply> apply(const CheckDeregisterRequest& request) = 0;
    // Calls `done` once the earlier changes are stored and announced.
    virtual void sync(std::function<void()> done) = 0;
};

}  // namespace muster::api
