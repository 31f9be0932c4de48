// The check that every handler of a command with Permission::WriteKeys makes.
#pragma once

#include "agent/frontends/api/server/call.h"

namespace muster::api {

// Returns true if the client may write `key`, and so also every key that begins with it. Otherwise
// fails the call.
[[nodiscard]] bool authorize_key(const UntypedCall& call, BytesView key);

}  // namespace muster::api
