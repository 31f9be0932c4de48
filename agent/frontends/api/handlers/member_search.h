// MemberSearch runs one `members-filtered` request. The client chooses the regexes and so their
// cost. A search therefore takes as many iterations of the event loop as it needs, and never delays
// a probe.
//
// Nearly every search finishes in its first step and copies nothing. A longer one keeps the view of
// its first step.
#pragma once

#include <deque>

#include "agent/frontends/api/handlers/member_list_cache.h"
#include "agent/frontends/api/protocol/member_filter.h"

namespace muster::api {

class MemberSearch {
public:
    // REQUIRES: advance() is first called before the node's next input.
    MemberSearch(const Backend& backend, MemberFilter filter, format::Encoding encoding)
        : filter_(std::move(filter)),
          encoding_(encoding),
          index_(backend.members.index()),
          candidates_(member_records(backend)) {}

    // Takes one step. Returns the reply's body, or null if another step is needed.
    SharedBytes advance();

private:
    void copy_candidates();

    MemberFilter filter_;
    format::Encoding encoding_;
    std::uint64_t index_;
    std::vector<MemberRecord> candidates_;  // [0, matched_) match; [next_, end) are untested
    std::size_t matched_ = 0;
    std::size_t next_ = 0;
    std::deque<Bytes> copies_;  // the names and tags that candidates_ refer to after the first step
};

}  // namespace muster::api
