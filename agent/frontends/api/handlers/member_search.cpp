#include "agent/frontends/api/handlers/member_search.h"

#include "agent/core/cluster/tags/tags.h"

namespace muster::api {

SharedBytes MemberSearch::advance() {
    // In the units of MemberFilter::cost(). This is a millisecond or two at worst.
    constexpr std::uint64_t cost_per_step = 1'000'000;
    const bool is_first = next_ == 0;
    for (std::uint64_t cost = 0; next_ < candidates_.size() && cost < cost_per_step; ++next_) {
        const MemberRecord& member = candidates_[next_];
        const bool is_suspect = encoding_ != format::Encoding::Serf && member.suspect;
        const cluster::Tags tags = cluster::decode_tags(member.tags);
        cost += filter_.cost(member.name, tags);
        // A suspected member matches both "alive" and "suspect".
        if (filter_.matches(member.name, cluster::to_string(member.status), tags) ||
            (is_suspect && filter_.matches(member.name, "suspect", tags))) {
            candidates_[matched_++] = member;
        }
    }
    if (next_ == candidates_.size())
        return encode_members(std::span(candidates_).first(matched_), index_, encoding_);
    if (is_first)
        copy_candidates();
    return nullptr;
}

void MemberSearch::copy_candidates() {
    for (std::size_t i = 0; i < candidates_.size(); ++i) {
        if (i >= matched_ && i < next_)
            continue;
        candidates_[i].name = copies_.emplace_back(candidates_[i].name);
        candidates_[i].tags = copies_.emplace_back(candidates_[i].tags);
    }
}

}  // namespace muster::api
