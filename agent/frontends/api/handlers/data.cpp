#include "agent/frontends/api/protocol/data.h"

#include "agent/frontends/api/handlers/all.h"
#include "agent/frontends/api/handlers/key_access.h"

namespace muster::api {

namespace {

template <class Reply>
auto answer_data_call(const Call<Reply>& call) {
    return call.then([call](const Result<Reply>& reply) {
        call.caller().yield();
        call.finish(reply);
    });
}

void read_data(DataBackend& backend, const DataRequest& request, const Call<DataReply>& call) {
    backend.read(request, answer_data_call(call));
}

void set_data(DataBackend& backend, const DataSetRequest& request,
              const Call<DataWriteReply>& call) {
    if (authorize_key(call, request.key))
        backend.write(request.key, request.value, answer_data_call(call));
}

void delete_data(DataBackend& backend, const DataDeleteRequest& request,
                 const Call<DataWriteReply>& call) {
    if (authorize_key(call, request.key))
        backend.write(request.key, std::nullopt, answer_data_call(call));
}

}  // namespace

void add_data_handlers(Router& router, Backend& backend) {
    router.add(commands::data, read_data, backend.member_data);
    router.add(commands::data_set, set_data, backend.member_data);
    router.add(commands::data_delete, delete_data, backend.member_data);
}

}  // namespace muster::api
