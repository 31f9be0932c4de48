// FormerEvents keeps the user events that a host got under an earlier identity, or under none, out
// of the cluster that has invited it (docs/internals/events.md, "A new identity"). It notices the
// new identity, and decides how the cluster layer and the election continue. Pure.
#pragma once

#include <optional>

#include "agent/core/cluster/cluster.h"
#include "agent/core/node/feature.h"
#include "agent/core/node/node.h"
#include "agent/features/hosts/host_list.h"
#include "agent/features/hosts/last_addresses.h"

namespace muster {

// Returns a value that identifies the key in a snapshot, and does not reveal it.
Bytes former_events_fingerprint(const swim::Key& key);

// Returns true if the node starts with a new identity, and its last run was not in touch with a
// host that has invited it. The user events of that run may then be from outside the cluster.
bool may_have_changed_cluster(const NodeConfig& config);

class FormerEvents {
public:
    // `has_list` is true if the stored host list opens with the identity.
    // REQUIRES: the cluster layer has not restored the snapshot yet.
    FormerEvents(const Core& core, const NodeConfig& config, bool has_list);

    // Call after every input, once the node has a host list.
    void poll(const hosts::Contents& list);
    // Returns the state for Snapshot::former_events.
    Bytes save() const;

private:
    cluster::EventStart choose_start(const hosts::Contents& list, const Endpoint& inviter) const;
    bool is_readmission(const hosts::Contents& list) const;

    const Core core_;
    const Bytes fingerprint_;  // of the identity; empty without one
    Bytes key_fingerprint_;    // of the last gossip key of the cluster that the events belong to
    std::optional<swim::Key> key_;     // that key, once this run has seen it
    std::optional<Endpoint> inviter_;  // set while a new identity waits for its host list
    hosts::LastAddresses former_members_;
    bool was_withholding_ = false;
};

}  // namespace muster
