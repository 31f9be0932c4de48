#include "agent/frontends/api/protocol/forward.h"

#include "agent/frontends/api/handlers/all.h"
#include "agent/frontends/api/protocol/errors.h"

namespace muster::api {

namespace {

void forward_command(RemoteBackend& backend, const ForwardRequest& request,
                     const Call<ForwardReply>& call) {
    const Access& access = call.caller().access();
    const bool is_change = *remote_access_for(request.name) == RemoteAccess::Change;
    if (is_change ? !access.may_change : !access.may_ask_members) {
        ++call.caller().stats().refused["permission"];
        return call.fail(errors::permission_denied_prefix + access.denial);
    }
    backend.forward(request, call.then([call](const ForwardReply& reply) { call.reply(reply); }));
}

}  // namespace

void add_forward_handler(Router& router, Backend& backend) {
    router.add(commands::forward, forward_command, backend.remote);
}

}  // namespace muster::api
