// The handlers of the local API. Each feature has one source file in this folder, which turns its
// requests into calls on the backend.
#pragma once

#include "agent/frontends/api/backend/backend.h"
#include "agent/frontends/api/server/router.h"

namespace muster::api {

// Returns the routes of all features. REQUIRES: `backend` outlives the result.
Application make_application(Backend& backend);

class BroadcastQueries;

void add_member_handlers(Router& router, Backend& backend);
void add_data_handlers(Router& router, Backend& backend);
void add_host_handlers(Router& router, Backend& backend);
void add_forward_handler(Router& router, Backend& backend);
void add_backup_handler(Router& router, Backend& backend);
void add_kv_handlers(Router& router, Backend& backend);
void add_status_handlers(Router& router, Backend& backend);
void add_messaging_handlers(Router& router, Backend& backend);
void add_ring_handlers(Router& router, Backend& backend, BroadcastQueries& queries);
void add_leader_handlers(Router& router, Backend& backend);
void add_lock_handlers(Router& router, Backend& backend);
void add_local_service_handlers(Router& router, Backend& backend);
void add_history_handlers(Router& router, Backend& backend);
void add_watch_handler(Router& router, Backend& backend);
void add_hook_handlers(Router& router, Backend& backend);
void add_service_handlers(Router& router, Backend& backend);
void add_registration_handlers(Router& router, Backend& backend);
void add_trace_handlers(Router& router, Backend& backend, BroadcastQueries& queries);

// Returns the error for a failed read of the journal.
Error history_unreadable(const Error& cause);

}  // namespace muster::api
