// Decides what a client of the API may do. Pure.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "agent/frontends/api/protocol/audience.h"
#include "swim/base/token.h"

namespace muster::api {

// The permissions of one client.
struct Access {
    bool may_change = false;
    std::string denial;             // the reason that follows "permission denied: "
    bool needs_auth = false;        // the client has yet to authenticate
    bool json = false;              // the client may use JSON lines
    std::optional<uid_t> uid = {};  // known only on the Unix socket
    bool may_lock = false;          // may take locks and claim jobs even without `may_change`
    bool is_app = false;            // has Permission::App, and controls local instances
    bool may_register = false;      // may change registered instances even without `may_change`
    bool may_ask_members = true;    // may read what only another member knows
    pid_t pid = 0;                  // of the client; 0 if unknown
    Audience audience = Audience::Local;
};

// Returns the access of a client on the Unix socket. Root, the daemon's own user and `writers` may
// make changes.
Access unix_access(uid_t peer, uid_t owner, const std::vector<uid_t>& writers);

}  // namespace muster::api
