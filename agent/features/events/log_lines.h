// Formats membership events as log lines that include their cause. Pure.
//
// Member names are arbitrary bytes chosen by peers. They are quoted if they could be confused with
// the surrounding text. The logger is responsible for escaping control characters.
#pragma once

#include <set>
#include <string>

#include "agent/core/cluster/membership/events.h"
#include "agent/features/history/change.h"
#include "swim/base/notice.h"

namespace muster::events {

// Returns a line such as "member n2 failed: no answer to probes from n1, confirmed by n3". `self`
// is the local node's name.
std::string describe(const MemberEvent& event, BytesView self);

// Describes the member events of one run. A restarted agent lists the members in its snapshot as
// failed until it reaches them. Their lines must not suggest that they did fail.
class MemberLines {
public:
    // Returns the line for `event`. Call for every event, in order.
    std::string next(const MemberEvent& event, BytesView self);
    // Returns the line for a member of the snapshot that was not reached in the start-up period.
    std::string inferred_failure(const Bytes& name);

private:
    std::set<Bytes> failed_;  // the members whose failure this run has reported
};

// Returns a line that describes a name conflict and how to resolve it.
std::string describe(const NameConflict& conflict, BytesView self);

// Returns the structured log fields of a member, leader or conflict change. The result refers to
// `change` and must not outlive it.
LogFields log_fields_of(const history::Change& change);

// Returns `name`, in quotes if it is empty or contains a space, quote, comma or control character.
std::string quote_name(BytesView name);

}  // namespace muster::events
