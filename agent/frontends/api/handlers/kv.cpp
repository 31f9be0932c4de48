#include "agent/frontends/api/protocol/kv.h"

#include "agent/frontends/api/handlers/all.h"

namespace muster::api {

namespace {

template <auto Method>
constexpr auto read_settings = [](KvBackend& backend, const auto& request, const auto& call) {
    call.finish((backend.*Method)(request));
};

template <auto Method>
constexpr auto write_settings =
    [](KvBackend& backend, const auto& request, const Call<KvWriteReply>& call) {
        (backend.*Method)(
            request, call.then([call](const Result<KvWriteReply>& reply) { call.finish(reply); }));
    };

void list_settings(KvBackend& backend, const KvListRequest& request,
                   const Call<KvListReply>& call) {
    call.caller().yield();  // this copies all values
    read_settings<&KvBackend::list>(backend, request, call);
}

}  // namespace

void add_kv_handlers(Router& router, Backend& backend) {
    router.add(commands::kv_get, read_settings<&KvBackend::get>, backend.settings);
    router.add(commands::kv_list, list_settings, backend.settings);
    router.add(commands::kv_status, read_settings<&KvBackend::status>, backend.settings);
    router.add(commands::kv_put, write_settings<&KvBackend::put>, backend.settings);
    router.add(commands::kv_delete, write_settings<&KvBackend::remove>, backend.settings);
}

}  // namespace muster::api
