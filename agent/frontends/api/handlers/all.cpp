#include "agent/frontends/api/handlers/all.h"

#include "agent/frontends/api/handlers/broadcast_query.h"

namespace muster::api {

Application make_application(Backend& backend) {
    Application application{
        .router = {},
        .events = &backend.events,
        .index = [&backend] { return backend.members.index(); },
        .now = [&backend] { return backend.status.now(); },
        .self = [&backend]() -> BytesView { return backend.members.self(); },
        .replay_log = [&backend](events::Subscriber& to) { backend.status.replay_log(to); }};
    Router& router = application.router;
    auto& queries = router.make<BroadcastQueries>(backend);
    add_member_handlers(router, backend);
    add_data_handlers(router, backend);
    add_host_handlers(router, backend);
    add_forward_handler(router, backend);
    add_backup_handler(router, backend);
    add_kv_handlers(router, backend);
    add_status_handlers(router, backend);
    add_messaging_handlers(router, backend);
    add_ring_handlers(router, backend, queries);
    add_leader_handlers(router, backend);
    add_lock_handlers(router, backend);
    add_local_service_handlers(router, backend);
    add_history_handlers(router, backend);
    add_watch_handler(router, backend);
    add_hook_handlers(router, backend);
    add_service_handlers(router, backend);
    add_registration_handlers(router, backend);
    add_trace_handlers(router, backend, queries);
    return application;
}

}  // namespace muster::api
