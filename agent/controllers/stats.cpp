#include "agent/controllers/stats.h"

#include <sched.h>

#include <algorithm>
#include <string_view>

#include "agent/core/ring/rings.h"
#include "agent/platform/format/duration.h"
#include "swim/base/build_commit.h"

namespace muster {

namespace {

using Section = std::map<std::string, std::string>;

unsigned usable_cpus() {
    cpu_set_t set;
    CPU_ZERO(&set);
    return sched_getaffinity(0, sizeof set, &set) == 0 ? static_cast<unsigned>(CPU_COUNT(&set)) : 1;
}

// Returns the "serf" section, with Serf's key names (docs/protocol/rpc.md section 4.13).
Section serf(const NodeStats& node, bool encrypted) {
    return {{"members", std::to_string(node.members)},
            {"failed", std::to_string(node.failed)},
            {"left", std::to_string(node.left)},
            {"health_score", std::to_string(node.health)},
            {"member_time", std::to_string(node.member_time)},
            {"event_time", std::to_string(node.event_time)},
            {"query_time", std::to_string(node.query_time)},
            {"intent_queue", std::to_string(node.intent_queue)},
            {"event_queue", std::to_string(node.event_queue)},
            {"query_queue", std::to_string(node.query_queue)},
            {"encrypted", encrypted ? "true" : "false"},
            {"coordinate_resets", std::to_string(node.coordinate_resets)}};
}

Section rejected(const NodeStats& node) {
    Section section;
    for (std::size_t i = 0; i < swim::reject_reason_count; ++i) {
        section[swim::to_string(static_cast<swim::RejectReason>(i))] =
            std::to_string(node.rejected[i]);
    }
    return section;
}

Section packets(const NodeStats& node, const net::UdpCounters& udp,
                const net::ReceiveQueue& queue) {
    return {{"received", std::to_string(udp.received)},
            {"received_bytes", std::to_string(udp.received_bytes)},
            {"receive_dropped", std::to_string(queue.dropped)},
            {"receive_buffer_bytes", std::to_string(queue.granted_bytes)},
            {"receive_buffer_requested_bytes", std::to_string(queue.requested_bytes)},
            {"sent", std::to_string(udp.sent)},
            {"sent_bytes", std::to_string(udp.sent_bytes)},
            {"send_buffer_full", std::to_string(udp.send_full)},
            {"send_failed", std::to_string(udp.send_failed)},
            {"queued", std::to_string(node.member_queue)}};
}

void add_byte_counts(const std::string& direction, const swim::MessageCounts& counts,
                     Section& section) {
    for (const swim::MessageType type : swim::stream_messages)
        section[direction + to_string(type) + "_bytes"] = std::to_string(counts.of(type).bytes);
}

Section streams(const net::StreamCounters& streams) {
    Section section{{"accepted", std::to_string(streams.accepted)},
                    {"opened", std::to_string(streams.opened)},
                    {"failed", std::to_string(streams.failed)},
                    {"timed_out", std::to_string(streams.timed_out)},
                    {"evicted", std::to_string(streams.evicted)},
                    {"cut_short", std::to_string(streams.cut_short)}};
    add_byte_counts("received_", streams.received, section);
    add_byte_counts("sent_", streams.sent, section);
    return section;
}

Section api_section(const StatusController::Sources& agent) {
    const api::ServerStats api = agent.server->stats();
    Section section{{"connections", std::to_string(api.connections)},
                    {"lock_waiters", std::to_string(api.waiters)},
                    {"accepted", std::to_string(api.accepted)},
                    {"requests", std::to_string(api.requests)},
                    {"records_dropped", std::to_string(api.records_dropped)},
                    {"path", agent.api_path}};
    if (!agent.server->rpc_endpoint().is_unspecified())
        section["rpc_addr"] = agent.server->rpc_endpoint().to_string();
    for (const auto& [reason, count] : api.refused)
        section["refused_" + reason] = std::to_string(count);
    return section;
}

Section store_section(const store::Snapshotter& store) {
    if (store.directory().empty())
        return {{"state", "ephemeral"}};
    return {{"state", store.last_error().empty() ? "ok" : store.last_error()},
            {"path", store.directory()},
            {"writes", std::to_string(store.writes())},
            {"failures", std::to_string(store.failures())}};
}

// Lists the Serf-style hooks, keyed by filter: "user:deploy", "member-join:".
Section event_handlers(std::span<const hooks::Spec> specs) {
    Section section;
    for (const hooks::Spec& spec : specs) {
        if (!spec.serf)
            continue;
        for (std::string filter : hooks::EventSet::split(spec.on_text)) {
            if (!filter.contains(':'))
                filter += ':';
            section[filter] = spec.arguments.back();
        }
    }
    return section;
}

Section probing(const NodeStats& node) {
    const swim::ProbeCounts& probes = node.probes;
    return {{"score", std::to_string(node.health)},
            {"connectivity", std::string(to_string(node.connectivity))},
            {"slowdown", std::to_string(node.slowdown)},
            {"sweeps", std::to_string(node.sweeps)},
            {"stalls", std::to_string(node.stalls)},
            {"probes", std::to_string(probes.begun)},
            {"probes_direct", std::to_string(probes.direct)},
            {"probes_relayed", std::to_string(probes.relayed)},
            {"probes_tcp", std::to_string(probes.streamed)},
            {"probes_failed", std::to_string(probes.failed)},
            {"probes_forgiven", std::to_string(probes.forgiven)},
            {"refutations", std::to_string(node.refutations)}};
}

Section repair_section(const swim::RepairCounts& counts) {
    return {{"offers", std::to_string(counts.offers)},
            {"wants", std::to_string(counts.wants)},
            {"gives", std::to_string(counts.gives)},
            {"repairs", std::to_string(counts.repairs)},
            {"fallbacks", std::to_string(counts.fallbacks)}};
}

// Returns a histogram of the round-trip times of directly acknowledged probes.
Section round_trips(const swim::ProbeCounts& probes) {
    const auto microseconds = [](Duration duration) {
        return std::to_string(duration / std::chrono::microseconds(1));
    };
    Section section{{"count", std::to_string(probes.direct)},
                    {"sum_us", microseconds(probes.round_trips_sum)},
                    {"later", std::to_string(probes.round_trips.back())}};
    for (std::size_t i = 0; i < swim::ProbeCounts::bounds.size(); ++i) {
        section["up_to_" + microseconds(swim::ProbeCounts::bounds[i]) + "_us"] =
            std::to_string(probes.round_trips[i]);
    }
    return section;
}

Section changes(const NodeStats& node) {
    Section section{{"returned", std::to_string(node.returned)},
                    {"flapped", std::to_string(node.flapped)},
                    {"failures_refuted", std::to_string(node.failures_refuted)}};
    constexpr std::string_view prefix = "member-";
    for (std::size_t i = 0; i < member_event_kinds; ++i) {
        const std::string_view kind = to_string(static_cast<MemberEvent::Kind>(i));
        section["member_" + std::string(kind.substr(prefix.size()))] =
            std::to_string(node.changes[i]);
    }
    return section;
}

Section messages(const NodeStats& node) {
    Section section;
    const auto add_counts = [&](const std::string& direction, const swim::MessageCounts& counts) {
        for (const swim::MessageType type : swim::packet_messages) {
            const std::string key = direction + to_string(type);
            section[key] = std::to_string(counts.of(type).messages);
            section[key + "_bytes"] = std::to_string(counts.of(type).bytes);
        }
    };
    add_counts("received_", node.messages_in);
    add_counts("sent_", node.messages_out);
    return section;
}

// Adds the ring sections, each keyed by ring name.
void add_ring_sections(const ring::Rings& rings, api::Stats& stats) {
    for (const ring::Tracker& view : rings.all()) {
        const std::string name(view.config().name);
        stats["ring_members"][name] = std::to_string(view.in_use()->members().size());
        stats["ring_changes"][name] = std::to_string(view.changes());
        stats["ring_fingerprints"][name] = ring::fingerprint_text(view.in_use()->fingerprint());
    }
}

// Returns a histogram of how late the event loop's iterations ran.
Section loop_section(const diagnostics::LoopLag& lag, Duration worst) {
    constexpr auto milliseconds = [](Duration duration) {
        return std::to_string(duration / std::chrono::milliseconds(1));
    };
    Section section{{"turns", std::to_string(lag.turns())}, {"worst_ms", milliseconds(worst)}};
    for (std::size_t i = 0; i < diagnostics::LoopLag::bounds.size(); ++i) {
        section["up_to_" + milliseconds(diagnostics::LoopLag::bounds[i]) + "_ms"] =
            std::to_string(lag.counts()[i]);
    }
    section["later"] = std::to_string(lag.counts().back());
    section["sum_us"] = std::to_string(lag.sum() / std::chrono::microseconds(1));
    return section;
}

}  // namespace

api::Stats describe(const StatusController::Sources& agent, const AgentStatus& status) {
    const net::AdvertiseChoice& advertise = agent.discovery.address().choice();
    const Node& self = agent.driver.node();
    const TimePoint now = agent.loop.now();
    const NodeStats node = self.stats();
    api::Stats stats;
    stats["agent"] = {
        {"name", std::string(self.name())},
        {"uptime", format::duration_to_string(
                       std::chrono::floor<std::chrono::seconds>(now - agent.health.started()))},
        {"log_lines_dropped", std::to_string(agent.log.dropped())}};
    if (*build_commit() != '\0')
        stats["agent"]["commit"] = build_commit();
    // Serf's clients expect Go's runtime keys. muster has one event loop thread and no goroutines.
    stats["runtime"] = {{"os", "linux"},
                        {"arch",
#if defined(__x86_64__)
                         "amd64"
#elif defined(__aarch64__)
                         "arm64"
#else
                         "other"
#endif
                        },
                        {"version", "muster " + agent.version},
                        {"max_procs", "1"},
                        {"goroutines", "0"},
                        {"cpu_count", std::to_string(usable_cpus())}};
    stats["life"] = {{"joined", status.joined ? "true" : "false"},
                     {"ending", status.shutting_down ? "true" : "false"},
                     {"drained", self.draining() ? "true" : "false"},
                     {"held_out", self.own_hold().has_value() ? "true" : "false"}};
    stats["serf"] = serf(node, agent.seal.has_keys());
    Section& tags = stats["tags"];
    for (const auto& [key, value] : self.tags())
        tags[key] = value;
    stats["event_handlers"] = event_handlers(agent.hooks.specs());
    stats["members"] = {{"alive", std::to_string(node.alive)},
                        {"suspect", std::to_string(node.suspect)},
                        {"leaving", std::to_string(node.leaving)},
                        {"left", std::to_string(node.left)},
                        {"failed", std::to_string(node.failed)}};
    stats["rejected"] = rejected(node);
    stats["address"] = {{"bind", agent.transport.bound().to_string()},
                        {"advertise", advertise.endpoint.plain().to_string()},
                        {"advertise_is", net::to_string(advertise.reason)}};
    stats["probing"] = probing(node);
    stats["repair"] = repair_section(node.repair.counts);
    stats["round_trips"] = round_trips(node.probes);
    stats["changes"] = changes(node);
    stats["messages"] = messages(node);
    stats["events"] = {{"missed", std::to_string(node.missed_events)}};
    stats["view"] = {{"fingerprint", ring::fingerprint_text(self.view_fingerprint())}};
    if (node.beacon_due) {
        const Duration behind = std::max(now - *node.beacon_due, Duration::zero());
        stats["view"]["behind_ms"] = std::to_string(behind / std::chrono::milliseconds(1));
    }
    add_ring_sections(self.rings(), stats);
    stats["packets"] =
        packets(node, agent.transport.udp_counters(), agent.transport.receive_queue());
    stats["streams"] = streams(agent.transport.stream_counters());
    stats["api"] = api_section(agent);
    stats["store"] = store_section(agent.snapshotter);
    stats["loop"] = loop_section(agent.loop.lag(), agent.loop.lag().worst(now));
    stats["journal"] = {
        {"state", agent.journal.last_error().empty() ? "ok" : agent.journal.last_error()},
        {"recorded", std::to_string(agent.journal.recorded())},
        {"lost", std::to_string(agent.journal.lost())},
        {"failures", std::to_string(agent.journal.failures())},
        {"bytes", std::to_string(agent.journal.bytes())}};
    return stats;
}

}  // namespace muster
