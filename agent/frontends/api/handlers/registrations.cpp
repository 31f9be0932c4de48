#include "agent/frontends/api/protocol/registrations.h"

#include "agent/frontends/api/handlers/all.h"

namespace muster::api {

namespace {

void reply_to_registration(const Call<RegistrationReply>& call,
                           const Result<RegistrationReply>& outcome) {
    call.caller().yield();  // a change costs time in proportion to all of this agent's instances
    call.finish(outcome);
}

void add_registration(RegistrationBackend& backend, const Registration& request,
                      const Call<RegistrationReply>& call) {
    backend.add(request, call.then([call](const Result<RegistrationReply>& outcome) {
        reply_to_registration(call, outcome);
    }));
}

template <class Request>
void change_registration(RegistrationBackend& backend, const Request& request,
                         const Call<RegistrationReply>& call) {
    reply_to_registration(call, backend.apply(request));
}

void sync_registrations(RegistrationBackend& backend, const NoBody& /*request*/,
                        const Call<NoBody>& call) {
    backend.sync(call.then([call] { call.reply(); }));
}

}  // namespace

void add_registration_handlers(Router& router, Backend& backend) {
    RegistrationBackend& target = backend.registrations;
    router.add(commands::service_register, add_registration, target);
    router.add(commands::service_deregister, change_registration<DeregisterRequest>, target);
    router.add(commands::service_maintenance, change_registration<MaintenanceRequest>, target);
    router.add(commands::check_update, change_registration<CheckUpdateRequest>, target);
    router.add(commands::check_register, change_registration<CheckRegisterRequest>, target);
    router.add(commands::check_deregister, change_registration<CheckDeregisterRequest>, target);
    router.add(commands::service_sync, sync_registrations, target);
}

}  // namespace muster::api
