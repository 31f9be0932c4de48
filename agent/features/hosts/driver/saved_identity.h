// What a snapshot records about the identity of the run that wrote it. FormerEvents::save() writes
// this record. Pure.
#pragma once

#include <optional>
#include <vector>

#include "agent/core/cluster/cluster.h"

namespace muster {

struct SavedIdentity {
    Bytes fingerprint;  // empty if that run had no identity
    Bytes key_fingerprint;
    bool withholds_events = false;
    std::vector<cluster::EventDigest> former_events;
    bool covers_early_events = false;  // see Snapshot::early_events
};

// Returns nullopt if the record is missing or damaged.
std::optional<SavedIdentity> decode_saved_identity(BytesView bytes);

}  // namespace muster
