#include "agent/frontends/api/handlers/key_access.h"

#include <algorithm>

#include "agent/frontends/api/protocol/errors.h"
#include "swim/base/lists.h"

namespace muster::api {

bool authorize_key(const UntypedCall& call, BytesView key) {
    Caller& caller = call.caller();
    const std::vector<std::string>& prefixes = caller.config().app_prefixes;
    const auto covers = [key](const std::string& prefix) { return key.starts_with(prefix); };
    if (caller.may_write() || (caller.access().is_app && std::ranges::any_of(prefixes, covers)))
        return true;
    ++caller.stats().refused["permission"];
    const std::string allowed =
        prefixes.empty() ? "no keys"
                         : "only keys that begin with '" + join(prefixes, "' or '") + "'";
    call.fail(errors::permission_denied_prefix + ("an application may write " + allowed) +
              " (use sudo, or add a prefix to app_prefixes and restart musterd)");
    return false;
}

}  // namespace muster::api
