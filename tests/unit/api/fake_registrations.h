// A RegistrationBackend that has no instances and accepts none.
#pragma once

#include "agent/frontends/api/backend/registrations.h"

namespace muster::api {

class FakeRegistrations final : public RegistrationBackend {
public:
    void add(const Registration&, Done done) override { done(Error{"registration is off"}); }
    Result<RegistrationReply> apply(const DeregisterRequest&) override {
        return RegistrationReply();
    }
    Result<RegistrationReply> apply(const MaintenanceRequest&) override {
        return RegistrationReply();
    }
    Result<RegistrationReply> apply(const CheckUpdateRequest&) override {
        return RegistrationReply();
    }
    Result<RegistrationReply> apply(const CheckRegisterRequest&) override {
        return RegistrationReply();
    }
    Result<RegistrationReply> apply(const CheckDeregisterRequest&) override {
        return RegistrationReply();
    }
    void sync(std::function<void()> done) override { done(); }
};

}  // namespace muster::api
