// MemberFilter selects the members for a `members-filtered` request. The regexes are untrusted, so
// they run on RE2, with limits on their length, their number and their compiled size. Pure.
//
// Serf puts a regex between `^` and `$` without grouping it, so `alive|left` means "starts with
// alive, or ends with left" (docs/protocol/rpc.md section 4.4). Serf's clients get that behaviour.
// For all other clients, a regex must match the full string.
#pragma once

#include <cstdint>
#include <memory>

#include "agent/core/cluster/tags/tags.h"
#include "agent/frontends/api/protocol/members.h"
#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::api {

class MemberFilter {
public:
    enum class Matching : std::uint8_t { Serf, Full };

    // An error names the regex and what is wrong with it.
    static Result<MemberFilter> compile(const FilterRequest& request, Matching matching);
    MemberFilter(MemberFilter&&) noexcept;
    MemberFilter& operator=(MemberFilter&&) noexcept;
    ~MemberFilter();

    // `status` is the name of the member's status. An absent tag counts as an empty one.
    bool matches(BytesView name, BytesView status, const cluster::Tags& tags) const;
    // Returns an upper bound on the cost of matches(), in automaton steps of a few nanoseconds.
    std::uint64_t cost(BytesView name, const cluster::Tags& tags) const;

private:
    struct Expressions;
    explicit MemberFilter(std::unique_ptr<Expressions> expressions);

    std::unique_ptr<Expressions> expressions_;
};

}  // namespace muster::api
