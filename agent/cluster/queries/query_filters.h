// Whom a query is for (docs/protocol/serf.md section 8.3): its filters, written by who asks and
// judged by who hears. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "agent/cluster/messaging.h"
#include "agent/cluster/tags.h"
#include "swim/base/bytes.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::cluster {

// Each costs a compilation: a query with more is for nobody.
inline constexpr std::size_t max_tag_filters = 16;

// At most one node filter, first, then one for each tag. The error names the expression that nobody
// could match, and says why; or says that there are too many.
Result<std::vector<Bytes>> encode_filters(const QueryRequest& wanted);

// Whether all filters match a member of this name with these tags. A filter that does not decode,
// is of an unknown kind, or has an invalid expression does not. An absent tag counts as empty.
// Adds to `effort` what compiling them took: instructions of their programs.
bool filters_match(const std::vector<BytesView>& filters, BytesView name, const Tags& tags,
                   std::uint64_t& effort);

// How much of that strangers may cause: each instruction stands for 5 us, some ten times what it
// takes, and there is a second of them in each second. Most expressions have less than 50.
class FilterEffort {
public:
    bool is_left(TimePoint now) const { return spent_until_ <= now; }
    void spend(TimePoint now, std::uint64_t effort) {
        spent_until_ = std::max(spent_until_, now - std::chrono::seconds(1)) +
                       std::chrono::microseconds(5) * static_cast<Duration::rep>(effort);
    }

private:
    TimePoint spent_until_ = TimePoint::min();
};

}  // namespace muster::cluster
