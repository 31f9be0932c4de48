// Builds a Zone in which each instance has a member of its own.
#pragma once

#include <span>

#include "agent/frontends/dns/zone.h"
#include "tests/support/sample_cluster.h"

namespace muster::dns::test {

struct SampleInstance {
    BytesView service;
    Endpoint endpoint;
    std::uint16_t weight = 1;
    bool healthy = true;
    bool suspect = false;
    std::span<const Bytes> tags = {};
    bool awaits_tags = false;  // the agent has just started, and has yet to fetch them
};

// `awaits_instances` means that the agent has yet to fetch some member's extra instances.
inline Zone sample_zone(std::span<const SampleInstance> instances,
                        std::vector<services::SampleMember> members = {},
                        bool awaits_instances = false) {
    services::SampleCluster cluster;
    cluster.state.is_loading = true;
    cluster.members = std::move(members);
    for (const SampleInstance& each : instances) {
        services::Offer offer = services::sample_offer(Bytes(each.service), each.endpoint.port(),
                                                       {each.tags.begin(), each.tags.end()});
        offer.tag.up = each.healthy;
        offer.tag.weight = each.weight;
        cluster.members.push_back({.name = "owner" + std::to_string(cluster.members.size()),
                                   .endpoint = each.endpoint,
                                   .offers = {offer},
                                   .suspect = each.suspect,
                                   .lacks_section = each.awaits_tags});
    }
    if (awaits_instances) {
        cluster.members.push_back(
            {.name = "late", .endpoint = *Endpoint::parse("10.9.9.9", 1), .hides_extras = true});
    }
    return Zone(cluster.table());
}

}  // namespace muster::dns::test
