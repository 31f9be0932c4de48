// Formats the agent's counters as the sections that `muster info` and Serf's `stats` command show.
// Performs no I/O.
#pragma once

#include <span>

#include "agent/core/node/node.h"
#include "agent/features/diagnostics/loop_lag.h"
#include "agent/features/hooks/spec.h"
#include "agent/frontends/api/backend/status.h"
#include "agent/frontends/api/server/config.h"
#include "agent/platform/net/advertise_address.h"
#include "agent/platform/net/streams.h"
#include "agent/platform/net/udp.h"

namespace muster::ring {
class Rings;
}

namespace muster {

struct StatsSource {
    NodeStats node;
    net::UdpCounters udp;
    net::ReceiveQueue receive_queue;
    net::StreamCounters streams;
    api::ServerStats api;
    net::AdvertiseChoice advertise;
    Endpoint bind;
    Endpoint rpc;  // unspecified if there is no RPC listener
    std::string api_path;
    std::string data_dir;     // empty if the agent is ephemeral
    std::string store_error;  // empty if writes succeed
    std::uint64_t store_writes = 0;
    std::uint64_t store_failures = 0;
    std::string journal_error;  // empty if writes succeed
    std::uint64_t journal_recorded = 0;
    std::uint64_t journal_lost = 0;
    std::uint64_t journal_failures = 0;
    std::uint64_t journal_bytes = 0;
    std::uint64_t log_dropped = 0;
    diagnostics::LoopLag loop_lag;
    Duration worst_lag{};
    TimePoint now{};
    Duration uptime{};
    BytesView name;
    std::string version;
    bool joined = false;  // as in AgentStatus
    bool ending = false;
    bool drained = false;
    bool held_out = false;
    std::span<const hooks::Spec> hooks = {};
    cluster::Tags tags;
    unsigned cpus = 1;
    bool encrypted = false;
    std::uint64_t view_fingerprint = 0;        // Node::view_fingerprint()
    const ring::Rings* rings = nullptr;        // null until the rings exist
    api::Stats::mapped_type services = {};     // omitted if empty
    api::Stats::mapped_type locks = {};        // omitted if empty
    api::Stats::mapped_type member_data = {};  // omitted if empty
};

api::Stats describe(const StatsSource& source);

}  // namespace muster
