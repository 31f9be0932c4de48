// Event is anything that the agent publishes to its subscribers. Every alternative except a query
// has a row in agent/features/history/change.cpp, which gives its name and says which clients may
// select it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <variant>

#include "agent/core/cluster/membership/events.h"
#include "agent/core/cluster/messaging.h"
#include "agent/core/election/event.h"
#include "agent/features/events/reachability.h"
#include "agent/features/history/change.h"
#include "agent/features/history/lock_event.h"
#include "swim/base/bytes.h"

namespace muster::events {

struct RingChange {
    Bytes ring;
    std::uint64_t before = 0;     // the old fingerprint
    std::uint64_t after = 0;      // the new fingerprint
    std::size_t members = 0;      // the new number of members
    std::optional<double> moved;  // the fraction of keys whose owner changed
};

using Event = std::variant<MemberEvent, cluster::IncomingEvent, cluster::IncomingQuery,
                           election::Event, RingChange, Reachability, history::LockEvent>;

// Returns the event's kind, or nullopt for a query, which is not journaled.
inline std::optional<history::Kind> kind_of(const Event& event) {
    using history::Kind;
    using Found = std::optional<Kind>;
    struct Visitor {
        Found operator()(const MemberEvent& e) const { return history::kind_of(e.kind); }
        Found operator()(const cluster::IncomingEvent& /*e*/) const { return Kind::UserEvent; }
        Found operator()(const cluster::IncomingQuery& /*e*/) const { return std::nullopt; }
        Found operator()(const election::Event& e) const { return history::kind_of(e.kind); }
        Found operator()(const RingChange& /*e*/) const { return Kind::Ring; }
        Found operator()(const Reachability& e) const {
            return e.fewer_than_half() ? Kind::MembersMissing : Kind::MembersBack;
        }
        Found operator()(const history::LockEvent& e) const { return e.kind; }
    };
    return std::visit(Visitor(), event);
}

}  // namespace muster::events
