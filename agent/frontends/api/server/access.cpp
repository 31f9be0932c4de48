#include "agent/frontends/api/server/access.h"

#include <fmt/format.h>

#include <algorithm>

namespace muster::api {

Access unix_access(uid_t peer, uid_t owner, const std::vector<uid_t>& writers) {
    Access access;
    access.uid = peer;
    access.json = true;
    access.may_change = peer == 0 || peer == owner || std::ranges::contains(writers, peer);
    if (!access.may_change) {
        std::string allowed =
            owner == 0 ? "only root, which runs musterd,"
                       : "only root and uid " + std::to_string(owner) + ", which runs musterd,";
        access.denial =
            fmt::format("{} may use this command, not uid {} (use sudo)", std::move(allowed), peer);
    }
    return access;
}

}  // namespace muster::api
