// What the local API needs to back up the data directory.
#pragma once

#include <functional>

#include "agent/frontends/api/protocol/backup.h"

namespace muster::api {

class BackupBackend {
public:
    using Done = std::function<void(const Result<BackupReply>&)>;

    virtual ~BackupBackend() = default;

    // Returns one page of an archive. A request without an id creates the archive first.
    virtual void backup(const BackupRequest& request, Done done) = 0;
};

}  // namespace muster::api
