// Applies a KeyRequest to one agent's keyring (docs/protocol/serf.md section 9.4). Pure. The agent
// also writes the result to its keyring file, and the simulator does not.
#pragma once

#include "agent/core/cluster/messaging.h"
#include "swim/wire/keyring.h"

namespace muster::cluster {

// Performs `request` on `ring`, which is unchanged on failure. An empty keyring means that
// encryption is off. It is never modified, because an agent that enabled encryption on its own
// would be cut off from the cluster.
KeyResult change_keys(swim::Keyring& ring, const KeyRequest& request);

}  // namespace muster::cluster
