#include "agent/client/ring_copy.h"

#include <utility>
#include <vector>

#include "agent/frontends/api/protocol/exported_ring.h"

namespace muster::client {

Result<RingCopy> copy_ring(const api::RingExportReply& exported, const RingCopy& before) {
    ring::SharedMembers set = api::members_of(exported);
    if (ring::fingerprint_text(set->fingerprint()) != exported.fingerprint) {
        return muster::Error{"cannot reproduce the agent's ring '" + exported.ring +
                             "' (this library may be older than the agent)"};
    }
    Result<ring::SharedRing> ring = before ? ring::Ring::build(std::move(set), *before->ring)
                                           : ring::Ring::build(std::move(set));
    if (!ring)
        return ring.error();
    return std::make_shared<const Ring::Parts>(
        Ring::Parts{*std::move(ring), exported.fingerprint, exported.self,
                    static_cast<std::size_t>(exported.replicas)});
}

Result<RingCopy> without_self(const RingCopy& copy) {
    const ring::MemberSet& before = copy->ring->set();
    std::vector<ring::Member> others = before.members();
    if (std::erase_if(others, [&](const auto& each) { return each.name == copy->self; }) == 0)
        return copy;
    auto set = std::make_shared<const ring::MemberSet>(before.placement(), std::move(others));
    std::string fingerprint = ring::fingerprint_text(set->fingerprint());
    Result<ring::SharedRing> ring = ring::Ring::build(std::move(set), *copy->ring);
    if (!ring)
        return ring.error();
    return std::make_shared<const Ring::Parts>(
        Ring::Parts{*std::move(ring), std::move(fingerprint), copy->self, copy->replicas});
}

std::string Ring::owner(std::string_view key) const {
    const std::uint32_t rank = parts_->ring->owner(key);
    return rank == ring::no_rank ? std::string() : parts_->ring->set().members()[rank].name;
}

std::vector<std::string> Ring::owners(std::string_view key, std::size_t count,
                                      bool distinct_zones) const {
    std::vector<std::uint32_t> ranks;
    parts_->ring->owners(key, {count == 0 ? parts_->replicas : count, distinct_zones}, ranks);
    std::vector<std::string> names;
    names.reserve(ranks.size());
    for (const std::uint32_t rank : ranks)
        names.push_back(parts_->ring->set().members()[rank].name);
    return names;
}

const std::string& Ring::self() const {
    return parts_->self;
}

const std::string& Ring::fingerprint() const {
    return parts_->fingerprint;
}

}  // namespace muster::client
