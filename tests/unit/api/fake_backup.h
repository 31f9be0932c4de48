// A fake of the backup backend, which sends its archive in pages of four bytes.
#pragma once

#include "agent/frontends/api/backend/backup.h"

namespace muster::api {

struct FakeBackup final : BackupBackend {
    Bytes archive = "0123456789";

    void backup(const BackupRequest& request, Done done) override {
        if (request.offset >= archive.size())
            return done(Error{"no such page"});
        done(BackupReply{"1", archive.size(), archive.substr(request.offset, 4), {"state.db"}});
    }
};

}  // namespace muster::api
