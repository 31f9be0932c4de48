// Encodes and evaluates the filters that select which members a query applies to
// (docs/protocol/serf.md section 8.3). Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "agent/core/cluster/messaging.h"
#include "agent/core/cluster/tags/tags.h"
#include "swim/base/bytes.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::cluster {

// Each tag filter requires compiling a regex. A query with more than this matches no member.
inline constexpr std::size_t max_tag_filters = 16;

// Encodes the node filter, if any, followed by one filter per tag. Returns an error if a regex is
// invalid or there are too many tag filters.
Result<std::vector<Bytes>> encode_filters(const QueryRequest& spec);

// Returns whether all filters match a member with this name and these tags. A missing tag counts as
// empty. Returns an error if a filter is malformed, is of an unknown kind or exceeds a limit.
// Adds the size of the compiled regexes, in instructions, to `cost`.
Result<bool> filters_match(const std::vector<BytesView>& filters, BytesView name, const Tags& tags,
                           std::uint64_t& cost);

// Limits the CPU time that incoming queries can spend on compiling regexes. Each instruction is
// charged 5 us, about ten times its real cost. The budget refills in real time and holds at most
// one second. Most regexes have fewer than 50 instructions.
class FilterBudget {
public:
    bool has_remaining(TimePoint now) const { return spent_until_ <= now; }
    void spend(TimePoint now, std::uint64_t cost) {
        spent_until_ = std::max(spent_until_, now - std::chrono::seconds(1)) +
                       std::chrono::microseconds(5) * static_cast<Duration::rep>(cost);
    }

private:
    TimePoint spent_until_ = TimePoint::min();
};

}  // namespace muster::cluster
