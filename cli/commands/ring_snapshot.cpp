#include "cli/commands/ring_snapshot.h"

#include <ranges>

#include "agent/frontends/api/protocol/exported_ring.h"

namespace muster::cli {

Result<RingSnapshot> RingSnapshot::take(Client& client, const api::RingOwnersRequest& request) {
    constexpr int max_attempts = 5;
    for (int attempt = 0; attempt < max_attempts; ++attempt) {
        // Only a lookup fails before the agent has joined, and only its reply has addresses.
        const auto sample =
            client.call(commands::ring_owners, {.ring = request.ring,
                                                .keys = {Bytes()},
                                                .owners = request.addresses ? api::max_owners : 1,
                                                .addresses = request.addresses});
        if (!sample)
            return sample.error();
        const auto exported =
            client.call(commands::ring_export, {.ring = request.ring, .members_only = true});
        if (!exported)
            return exported.error();
        if (exported->fingerprint != sample->fingerprint)
            continue;
        const Result<ring::SharedRing> built = ring::Ring::build(api::members_of(*exported));
        if (!built)
            return built.error();
        if (ring::fingerprint_text((*built)->fingerprint()) != exported->fingerprint) {
            return Error{
                "cannot reproduce the agent's ring (use the muster of the agent's version)"};
        }
        RingSnapshot snapshot;
        snapshot.name_ = exported->ring;
        snapshot.ring_ = *built;
        snapshot.request_ = {request.owners == 0 ? exported->replicas : request.owners,
                             request.distinct_zones};
        if (request.addresses) {
            if (sample->owners.size() != 1 || sample->addresses.size() != 1)
                return Error{"the agent returned addresses for the wrong number of keys"};
            snapshot.addresses_.emplace();
            for (const auto& [name, address] :
                 std::views::zip(sample->owners[0], sample->addresses[0])) {
                snapshot.addresses_->emplace(name, address);
            }
        }
        return snapshot;
    }
    return Error{"the ring kept changing; retry when it is stable"};
}

api::RingOwnersReply RingSnapshot::owners(const Bytes& key) const {
    api::RingOwnersReply reply{name_, ring::fingerprint_text(ring_->fingerprint())};
    std::vector<std::uint32_t> ranks;
    ring_->owners(key, request_, ranks);
    std::vector<Bytes>& names = reply.owners.emplace_back();
    for (const std::uint32_t rank : ranks)
        names.push_back(ring_->set().members()[rank].name);
    if (addresses_) {
        std::vector<Bytes>& addresses = reply.addresses.emplace_back();
        for (const Bytes& name : names)
            addresses.push_back(addresses_->contains(name) ? addresses_->at(name) : Bytes());
    }
    return reply;
}

}  // namespace muster::cli
