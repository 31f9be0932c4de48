#include "agent/frontends/api/protocol/backup.h"

#include "agent/frontends/api/handlers/all.h"

namespace muster::api {

namespace {

void read_backup(BackupBackend& backend, const BackupRequest& request,
                 const Call<BackupReply>& call) {
    backend.backup(request, call.then([call](const Result<BackupReply>& reply) {
        call.caller().yield();
        call.finish(reply);
    }));
}

}  // namespace

void add_backup_handler(Router& router, Backend& backend) {
    router.add(commands::backup, read_backup, backend.backups);
}

}  // namespace muster::api
