// PendingQueries maps IDs to the queries that one connection received and may respond to. Serf's
// RPC numbers them 1, 2, ... on each connection (docs/protocol/rpc.md section 4.6). Pure.
//
// It keeps at most max_kept entries, and evicts answered queries first, then the oldest. It does
// not track deadlines: the node decides whether a response is still possible.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "agent/core/cluster/messaging.h"

namespace muster::api {

class PendingQueries {
public:
    static constexpr std::size_t max_kept = 1024;

    // Returns a new ID, even if the same query was added before for another stream.
    std::uint64_t add(cluster::QueryHandle handle);
    // Returns nullopt if the ID was never assigned or has been removed.
    std::optional<cluster::QueryHandle> find(std::uint64_t id) const;
    void note_answered(std::uint64_t id);
    // Removes a query that can no longer be answered.
    void forget(std::uint64_t id) { handles_.erase(id); }

private:
    struct Pending {
        cluster::QueryHandle handle;
        bool answered = false;
    };

    std::uint64_t last_id_ = 0;
    std::map<std::uint64_t, Pending> handles_;
};

}  // namespace muster::api
