// Sends the requests of a locks::Holder through the local API.
#pragma once

#include "agent/frontends/api/client/client.h"
#include "agent/frontends/api/protocol/locks.h"

namespace muster::api {

// The agent replies to a lock request within a second, even without a leader.
inline constexpr Duration lock_reply_timeout = std::chrono::seconds(3);

// Sends `request` and returns the reply for Holder::on_reply(). An error from the agent becomes a
// reply with State::Refused. The Result has an error only if no reply arrived before `deadline`.
// Discard the client then, because the reply may still arrive.
//
// REQUIRES: `request` is a Hold, Keep or Release.
Result<locks::Reply> exchange_lock(Client& client, const locks::Request& request,
                                   Deadline deadline);

}  // namespace muster::api
