#include "agent/core/node/node_stats.h"

#include <algorithm>

#include "agent/core/cluster/cluster.h"
#include "agent/core/ring/hash.h"
#include "swim/base/byte_order.h"
#include "swim/swim.h"

namespace muster {

NodeStats membership_stats(TimePoint now, const swim::Swim& swim, const cluster::Cluster& cluster) {
    const auto& members = cluster.members();
    const auto& sender = swim.sender();
    NodeStats stats;
    stats.members = members.table().size();
    stats.alive = members.count_reported(cluster::Status::Alive);
    stats.leaving = members.count_reported(cluster::Status::Leaving);
    stats.left = members.count_reported(cluster::Status::Left);
    stats.failed = members.count_reported(cluster::Status::Failed);
    // A held-out member is already counted as failed, so it does not count as a suspect.
    const auto& suspects = swim.table().suspects();
    stats.suspect =
        static_cast<std::size_t>(std::ranges::count_if(suspects, [&](const swim::Member* suspect) {
            const cluster::Member* member = members.find(suspect->name);
            return member != nullptr && !member->held;
        }));
    stats.health = swim.health();
    stats.member_time = cluster.member_time();
    stats.event_time = cluster.event_time();
    stats.query_time = cluster.query_time();
    stats.member_queue = sender.queued();
    stats.intent_queue = sender.queued(swim::Tier::Intent);
    stats.query_queue = sender.queued(swim::Tier::Query);
    stats.event_queue = sender.queued(swim::Tier::Event);
    for (std::size_t i = 0; i < swim::reject_reason_count; ++i)
        stats.rejected[i] = swim.rejected(static_cast<swim::RejectReason>(i));
    stats.stalls = swim.stalls();
    stats.packets_in = swim.packets_in();
    stats.bytes_in = swim.bytes_in();
    stats.packets_out = sender.packets();
    stats.bytes_out = sender.bytes();
    stats.probes = swim.prober().counts();
    stats.repair = swim.repair_status(now);
    stats.slowdown = swim.slowdown();
    stats.sweeps = swim.sweeps();
    stats.messages_in = swim.messages_in();
    stats.messages_out = sender.counts();
    stats.failures_refuted = cluster.flap_damper().recoveries();
    stats.refutations = swim.refutations();
    stats.accusations = swim.accusations();
    stats.missed_events = cluster.missed_events();
    stats.beacon_due = cluster.beacon_due();
    return stats;
}

ProbePaths count_probe_paths(TimePoint now, const swim::Swim& swim) {
    constexpr Duration recent = std::chrono::minutes(10);
    constexpr Duration direct_gap = std::chrono::minutes(1);
    ProbePaths paths;
    for (const auto& member : swim.table().entries()) {
        const swim::LastHeard& acks = member->last_heard;
        const auto last = std::max({acks.direct(), acks.relayed(), acks.streamed()});
        if (!member->is_live() || member->name == swim.self().name)
            continue;
        ++paths.others;
        if (member->path.is_cut(now))
            paths.cut.push_back(member->name);
        else if (member->path.is_slow(now))
            paths.slow.push_back(member->name);
        if (!last || now - *last > recent)
            continue;
        ++paths.responded;
        if (last == acks.streamed() && (!acks.direct() || *last - *acks.direct() >= direct_gap))
            ++paths.streamed;
    }
    std::ranges::sort(paths.cut);
    std::ranges::sort(paths.slow);
    return paths;
}

std::vector<Bytes> find_unconfirmed_members(const swim::MemberTable& table) {
    constexpr std::size_t max_members = 32;
    std::vector<Bytes> names;
    if (table.live() > max_members)
        return names;
    for (const auto& member : table.entries()) {
        if (member->state == swim::State::Suspect ||
            (member->is_live() && member->path.has_missed())) {
            names.push_back(member->name);
        }
    }
    std::ranges::sort(names);
    return names;
}

// The members' hashes are summed, so that the order of iteration does not matter.
std::uint64_t hash_alive_members(const cluster::Cluster& cluster) {
    std::uint64_t sum = 0;
    Bytes record;
    for (const auto& [name, member] : cluster.members().table()) {
        if (cluster::reported_status(member) != cluster::Status::Alive)
            continue;
        record.clear();
        for (const BytesView part :
             {BytesView(name), member.endpoint.ip(), BytesView(member.meta)}) {
            append_little_endian(part.size(), 4, record);
            record += part;
        }
        append_little_endian(member.endpoint.port(), 2, record);
        append_little_endian(member.incarnation, 4, record);
        sum += ring::xxh3_64(record);
    }
    return sum;
}

}  // namespace muster
