#include "agent/frontends/api/protocol/kv.h"

#include "agent/frontends/api/handlers/all.h"
#include "agent/frontends/api/handlers/key_access.h"

namespace muster::api {

namespace {

template <auto Method>
constexpr auto read_settings = [](KvBackend& backend, const auto& request, const auto& call) {
    call.finish((backend.*Method)(request));
};

auto answer_write(const Call<KvWriteReply>& call) {
    return call.then([call](const KvWriteReply& reply, const Error& error) {
        if (error.text.empty() || !reply.confirmed.empty())
            call.reply(reply, error);
        else
            call.fail(error);
    });
}

void put_setting(KvBackend& backend, const KvPutRequest& request, const Call<KvWriteReply>& call) {
    if (authorize_key(call, request.key))
        backend.put(request, call.client(), answer_write(call));
}

void delete_settings(KvBackend& backend, const KvDeleteRequest& request,
                     const Call<KvWriteReply>& call) {
    if (authorize_key(call, *request.key))
        backend.remove(request, call.client(), answer_write(call));
}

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
    router.add(commands::kv_put, put_setting, backend.settings);
    router.add(commands::kv_delete, delete_settings, backend.settings);
}

}  // namespace muster::api
