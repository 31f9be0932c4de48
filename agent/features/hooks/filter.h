// Filter decides whether a change matches a hook's `on`, `whose`, `member` and `tags` settings.
// Regexes run on RE2, with size limits.
//
// `member` and `whose` apply to member events, service events and name conflicts. `tags` does not
// apply to `conflict` and `service-tags`, which lack the member's tags. It also matches the tags
// that a live member had before the change, so a hook learns when a member stops matching.
//
// Thread safety: immutable, and safe to use from any thread.
#pragma once

#include <memory>

#include "agent/features/history/member_snapshot.h"
#include "agent/features/history/outbox.h"
#include "agent/features/hooks/spec.h"
#include "swim/base/result.h"

namespace muster::hooks {

class Filter {
public:
    // Compiles the filters of `spec`. An error starts with the offending key, as in "member: ...".
    static Result<Filter> compile(const Spec& spec, Bytes self);

    // The member filters pass every change that is not about a member.
    bool matches(const history::Change& change) const;
    // Also covers the events that follow from `change`. Checks only `on`, and runs no regex.
    bool may_match(const history::Change& change) const;
    bool matches_query(BytesView name) const;

    // The parts of matches().
    const EventSet& on() const;
    bool matches_name(BytesView member) const;
    bool matches_tags(BytesView encoded) const;
    // Returns true if `member` or `tags` can exclude a member.
    bool is_selective() const;

private:
    struct Expressions;
    explicit Filter(std::shared_ptr<const Expressions> expressions);
    std::shared_ptr<const Expressions> expressions_;
};

// Returns a warning if the member filters of `spec` select none of `members`, or else an empty
// string.
std::string unmatched_filter_warning(const Spec& spec, const Filter& filter,
                                     const history::MemberSnapshot& members);

// Returns true if `on` has the filter `query:NAME`, and not only one for all queries.
bool names_query(const Spec& spec, BytesView name);

history::HookRoute route_of(const Spec& spec, const Filter& filter);

}  // namespace muster::hooks
