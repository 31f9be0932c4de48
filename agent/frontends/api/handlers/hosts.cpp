#include "agent/frontends/api/protocol/hosts.h"

#include "agent/frontends/api/handlers/all.h"

namespace muster::api {

namespace {

void list_hosts(HostBackend& backend, const HostsRequest& request, const Call<HostsReply>& call) {
    backend.list(request, call.then([call](const HostsReply& reply) { call.reply(reply); }));
}

void publish_hosts(HostBackend& backend, const HostsPublishRequest& request,
                   const Call<HostsPublishReply>& call) {
    call.finish(backend.publish(request));
}

}  // namespace

void add_host_handlers(Router& router, Backend& backend) {
    router.add(commands::hosts, list_hosts, backend.hosts);
    router.add(commands::hosts_publish, publish_hosts, backend.hosts);
}

}  // namespace muster::api
