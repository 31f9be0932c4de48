#include "agent/frontends/http/metrics.h"

#include <chrono>
#include <cstdint>
#include <string_view>
#include <utility>

#include "agent/platform/format/duration.h"
#include "swim/base/integers.h"
#include "swim/probe_counts.h"
#include "swim/wire/message_counts.h"

namespace muster::http {

namespace {

constexpr std::array scalar_metrics{
    ScalarMetric{"muster_health_score", Type::Gauge,
                 "Local health score (Lifeguard awareness). 0 is healthy, and higher is worse.",
                 "serf", "health_score"},
    ScalarMetric{"muster_members_returned_total", Type::Counter,
                 "Times that a failed member rejoined.", "changes", "returned"},
    ScalarMetric{"muster_members_flapped_total", Type::Counter,
                 "Times that a failed member rejoined within 15 minutes of its previous rejoin.",
                 "changes", "flapped"},
    ScalarMetric{"muster_failures_refuted_total", Type::Counter,
                 "Times that a failed member came back without a restart and stayed alive.",
                 "changes", "failures_refuted"},
    ScalarMetric{"muster_view_index", Type::Gauge,
                 "Index of the member list, which increases with every change.", "index", ""},
    ScalarMetric{"muster_refutations_total", Type::Counter,
                 "Times that this agent refuted a suspicion about itself.", "probing",
                 "refutations"},
    ScalarMetric{"muster_stalls_total", Type::Counter,
                 "Stalls that this agent detected in itself. Probes that overlap a stall cause no "
                 "suspicion.",
                 "probing", "stalls"},
    ScalarMetric{"muster_coordinate_resets_total", Type::Counter,
                 "Resets of this agent's network coordinate.", "serf", "coordinate_resets"},
    ScalarMetric{"muster_events_missed_total", Type::Counter,
                 "User events that this agent is known to have missed.", "events", "missed"},
    ScalarMetric{
        "muster_repairs_total", Type::Counter,
        "Broadcasts that gossip did not deliver and that this agent requested from a peer.",
        "repair", "repairs"},
    ScalarMetric{"muster_repair_fallbacks_total", Type::Counter,
                 "Push/pulls started because a missed broadcast could not be fetched over UDP.",
                 "repair", "fallbacks"},
    ScalarMetric{"muster_packets_dropped_total", Type::Counter,
                 "UDP packets that the kernel dropped before the agent could read them.", "packets",
                 "receive_dropped"},
    ScalarMetric{"muster_receive_buffer_bytes", Type::Gauge,
                 "Size of the UDP receive buffer, which net.core.rmem_max limits.", "packets",
                 "receive_buffer_bytes"},
    ScalarMetric{"muster_receive_buffer_requested_bytes", Type::Gauge,
                 "Size of the UDP receive buffer that the agent requested.", "packets",
                 "receive_buffer_requested_bytes"},
    ScalarMetric{"muster_log_lines_dropped_total", Type::Counter,
                 "Log lines dropped because the log's reader was too slow.", "agent",
                 "log_lines_dropped"},
    ScalarMetric{"muster_journal_changes_total", Type::Counter, "Changes submitted to the history.",
                 "journal", "recorded"},
    ScalarMetric{"muster_journal_lost_total", Type::Counter,
                 "Changes dropped from the history because writes could not keep up.", "journal",
                 "lost"},
    ScalarMetric{"muster_journal_failures_total", Type::Counter, "Failed writes to the history.",
                 "journal", "failures"},
    ScalarMetric{"muster_journal_size_bytes", Type::Gauge,
                 "Size of the history database, excluding its write-ahead log.", "journal",
                 "bytes"},
    ScalarMetric{"muster_state_writes_total", Type::Counter,
                 "Writes of the state that is saved across restarts.", "store", "writes"},
    ScalarMetric{"muster_state_failures_total", Type::Counter,
                 "Failed writes of the state that is saved across restarts.", "store", "failures"},
    ScalarMetric{"muster_api_connections", Type::Gauge, "Open connections to the local API.", "api",
                 "connections"},
    ScalarMetric{"muster_api_requests_total", Type::Counter,
                 "API commands that the agent has run, including those for its own HTTP server.",
                 "api", "requests"},
    ScalarMetric{"muster_api_records_dropped_total", Type::Counter,
                 "Stream records dropped because the client read too slowly.", "api",
                 "records_dropped"},
};

constexpr std::array labelled_metrics{
    LabelledMetric{"muster_member_changes_total",
                   Type::Counter,
                   "Member events reported by this agent, by type.",
                   "change",
                   {{{"join", "changes", "member_join"},
                     {"leave", "changes", "member_leave"},
                     {"failed", "changes", "member_failed"},
                     {"update", "changes", "member_update"},
                     {"reap", "changes", "member_reap"},
                     {"suspect", "changes", "member_suspect"},
                     {"cleared", "changes", "member_cleared"}}}},
    LabelledMetric{"muster_lamport_time",
                   Type::Gauge,
                   "Serf's Lamport clocks on this agent. An agent that has missed messages may "
                   "show lower values.",
                   "clock",
                   {{{"member", "serf", "member_time"},
                     {"event", "serf", "event_time"},
                     {"query", "serf", "query_time"}}}},
    LabelledMetric{"muster_packets_total",
                   Type::Counter,
                   "UDP packets received and sent.",
                   "direction",
                   {{{"in", "packets", "received"}, {"out", "packets", "sent"}}}},
    LabelledMetric{"muster_packet_bytes_total",
                   Type::Counter,
                   "Bytes received and sent in UDP packets.",
                   "direction",
                   {{{"in", "packets", "received_bytes"}, {"out", "packets", "sent_bytes"}}}},
    LabelledMetric{
        "muster_packets_unsent_total",
        Type::Counter,
        "UDP packets that could not be sent, by reason.",
        "reason",
        {{{"buffer_full", "packets", "send_buffer_full"}, {"error", "packets", "send_failed"}}}},
    LabelledMetric{"muster_streams_total",
                   Type::Counter,
                   "TCP streams between agents, by outcome.",
                   "outcome",
                   {{{"accepted", "streams", "accepted"},
                     {"opened", "streams", "opened"},
                     {"failed", "streams", "failed"},
                     {"timed_out", "streams", "timed_out"},
                     {"evicted", "streams", "evicted"}}}},
    LabelledMetric{"muster_queue_messages",
                   Type::Gauge,
                   "Messages waiting to be gossiped, by queue.",
                   "queue",
                   {{{"members", "packets", "queued"},
                     {"intents", "serf", "intent_queue"},
                     {"events", "serf", "event_queue"},
                     {"queries", "serf", "query_queue"}}}},
};

std::string seconds(std::chrono::nanoseconds time) {
    char digits[32];
    std::snprintf(digits, sizeof digits, "%.9g", std::chrono::duration<double>(time).count());
    return digits;
}

void members(const MetricsInput& input, MetricsText& out) {
    out.family("muster_members", Type::Gauge, "Members by status, as this agent sees them.");
    const format::TextMap counts = api::member_counts(input.stats);
    for (const std::string_view status : {"alive", "suspect", "leaving", "left", "failed"}) {
        const auto found = counts.find(status);
        out.sample(found != counts.end() ? std::string_view(found->second) : "0",
                   {{"status", status}});
    }
}

double number(const MetricsInput& input, std::string_view section, std::string_view key) {
    return static_cast<double>(api::stat_number(input.stats, section, key).value_or(0));
}

// Counts successful probes by the path of the ack, and the other probes by outcome.
void probes(const MetricsInput& input, MetricsText& out) {
    out.family("muster_probes_total", Type::Counter,
               "Completed probes, by outcome and by the path of the ack. The path relayed means "
               "that indirect probes had been requested. The outcome forgiven means that this "
               "agent had stalled.");
    for (const std::string_view path : {"direct", "relayed", "tcp"}) {
        out.sample(number(input, "probing", "probes_" + std::string(path)),
                   {{"outcome", "answered"}, {"path", path}});
    }
    for (const std::string_view outcome : {"failed", "forgiven"}) {
        out.sample(number(input, "probing", "probes_" + std::string(outcome)),
                   {{"outcome", outcome}, {"path", "all"}});
    }
}

// Emits one sample for each direction and kind of message.
void traffic(const MetricsInput& input, std::string_view section,
             std::span<const swim::MessageType> types, const char* suffix, MetricsText& out) {
    for (const auto& [direction, prefix] :
         {std::pair("in", "received_"), std::pair("out", "sent_")}) {
        for (const swim::MessageType type : types) {
            const std::string_view kind = to_string(type);
            out.sample(number(input, section, prefix + std::string(kind) + suffix),
                       {{"direction", direction}, {"kind", kind}});
        }
    }
}

// Emits one sample for each key that starts with `prefix`. The rest of the key is the label's
// value.
void per_key(const MetricsInput& input, std::string_view section, std::string_view prefix,
             std::string_view label, MetricsText& out) {
    const auto found = input.stats.sections.find(section);
    if (found == input.stats.sections.end())
        return;
    for (const auto& [key, value] : found->second)
        if (key.starts_with(prefix))
            out.sample(value, {{label, std::string_view(key).substr(prefix.size())}});
}

// Exports the low 48 bits of a hex fingerprint, because a gauge holds only 53 bits exactly.
void fingerprint(std::string_view digits, MetricsText::Labels labels, MetricsText& out) {
    constexpr std::size_t hex_digits = 12;
    if (digits.size() < hex_digits)
        return;
    digits.remove_prefix(digits.size() - hex_digits);
    const std::uint64_t value = leading_integer<std::uint64_t>(digits, 16).value_or(0);
    out.sample(static_cast<double>(value), labels);
}

void agreement(const MetricsInput& input, MetricsText& out) {
    out.family("muster_view_fingerprint", Type::Gauge,
               "Hash of the live members with their addresses, tags and incarnations. It is equal "
               "on agents that agree.");
    fingerprint(api::stat(input.stats, "view", "fingerprint"), {}, out);
    if (const auto behind = api::stat_number(input.stats, "view", "behind_ms")) {
        out.family("muster_convergence_lag_seconds", Type::Gauge,
                   "How long the periodic gossip beacon is overdue at this agent.");
        out.sample(static_cast<double>(*behind) / 1000);
    }
    out.family(
        "muster_ring_fingerprint", Type::Gauge,
        "Low 48 bits of the ring's fingerprint. It is equal on agents that use the same ring.");
    if (const auto rings = input.stats.sections.find("ring_fingerprints");
        rings != input.stats.sections.end()) {
        for (const auto& [ring, value] : rings->second)
            fingerprint(value, {{"ring", ring}}, out);
    }
    out.family("muster_ring_members", Type::Gauge, "Members in the ring.");
    per_key(input, "ring_members", "", "ring", out);
    out.family("muster_ring_changes_total", Type::Counter, "Changes to the ring.");
    per_key(input, "ring_changes", "", "ring", out);
}

// The "up_to_N_us" statistics count each bucket separately. Prometheus buckets are cumulative.
void round_trips(const MetricsInput& input, MetricsText& out) {
    out.family("muster_probe_round_trip_seconds", Type::Histogram,
               "Round-trip time of direct probes.");
    double cumulative = 0;
    for (const Duration bound : swim::ProbeCounts::bounds) {
        const auto us = bound / std::chrono::microseconds(1);
        cumulative += number(input, "round_trips", "up_to_" + std::to_string(us) + "_us");
        out.sample(cumulative, {{"le", seconds(bound)}}, "_bucket");
    }
    const double count = number(input, "round_trips", "count");
    out.sample(count, {{"le", "+Inf"}}, "_bucket");
    out.sample(number(input, "round_trips", "sum_us") / 1e6, {}, "_sum");
    out.sample(count, {}, "_count");
}

void loop_lag(const MetricsInput& input, MetricsText& out) {
    static constexpr std::array<unsigned, 12> bounds{1,   2,   5,   10,   20,   50,
                                                     100, 200, 500, 1000, 2000, 5000};
    out.family("muster_loop_lag_seconds", Type::Histogram,
               "How late the agent's event loop handled its timers.");
    std::uint64_t cumulative = 0;
    for (const unsigned bound : bounds) {
        cumulative +=
            api::stat_number(input.stats, "loop", "up_to_" + std::to_string(bound) + "_ms")
                .value_or(0);
        out.sample(static_cast<double>(cumulative),
                   {{"le", seconds(std::chrono::milliseconds(bound))}}, "_bucket");
    }
    const std::string turns = api::stat(input.stats, "loop", "turns");
    out.sample(turns, {{"le", "+Inf"}}, "_bucket");
    const auto sum = api::stat_number(input.stats, "loop", "sum_us").value_or(0);
    out.sample(seconds(std::chrono::microseconds(sum)), {}, "_sum");
    out.sample(turns, {}, "_count");
}

void leadership(const MetricsInput& input, MetricsText& out) {
    const api::LeaderReply& leader = input.leader;
    if (leader.mode == api::LeaderMode::Off)
        return;
    out.family("muster_leader_known", Type::Gauge,
               "1 if this agent knows the leader, otherwise 0.");
    out.sample(leader.leader ? 1 : 0);
    out.family("muster_leader_self", Type::Gauge, "1 if this host is the leader, otherwise 0.");
    out.sample(leader.self ? 1 : 0);
    if (leader.mode != api::LeaderMode::Quorum)
        return;
    out.family("muster_leader_term", Type::Gauge,
               "Term of the leader that this agent knows. It can be 0 while there is no leader.");
    out.sample(static_cast<double>(leader.term.value_or(0)));
    out.family("muster_leader_lease_seconds", Type::Gauge,
               "Time left on this host's leader lease, or 0 if it is not the leader.");
    out.sample(leader.self ? static_cast<double>(leader.lease_ms) / 1000 : 0);
    out.family("muster_quorum", Type::Gauge,
               "1 if this agent can reach a quorum of voters, otherwise 0.");
    out.sample(leader.needed > 0 && leader.reachable >= leader.needed ? 1 : 0);
    out.family("muster_voters", Type::Gauge,
               "Number of voters: all, needed for a quorum, and reachable.");
    out.sample(static_cast<double>(leader.voters.size()), {{"kind", "all"}});
    out.sample(static_cast<double>(leader.needed), {{"kind", "needed"}});
    out.sample(static_cast<double>(leader.reachable), {{"kind", "reachable"}});
}

// Reports whether the journal and the state file can be written.
void writable(const MetricsInput& input, MetricsText& out) {
    out.family("muster_writable", Type::Gauge,
               "1 if the file (the journal or the saved state) can be written, otherwise 0.");
    const std::string journal = api::stat(input.stats, "journal", "state");
    const std::string state = api::stat(input.stats, "store", "state");
    out.sample(journal == "ok" ? 1 : 0, {{"file", "journal"}});
    if (state != "ephemeral")
        out.sample(state == "ok" ? 1 : 0, {{"file", "state"}});
}

}  // namespace

void add_table(std::span<const ScalarMetric> table, const MetricsInput& input, MetricsText& out) {
    for (const ScalarMetric& each : table) {
        const std::optional<std::uint64_t> value =
            each.key.empty() ? input.stats.index
                             : api::stat_number(input.stats, each.section, each.key);
        if (!value)
            continue;
        out.family(each.metric, each.type, each.help);
        out.sample(static_cast<double>(*value));
    }
}

void add_table(std::span<const LabelledMetric> table, const MetricsInput& input, MetricsText& out) {
    for (const LabelledMetric& each : table) {
        out.family(each.metric, each.type, each.help);
        for (const LabelledMetric::Part& part : each.parts)
            if (!part.value.empty())
                out.sample(number(input, part.section, part.key), {{each.label, part.value}});
    }
}

std::string metrics(const MetricsInput& input) {
    MetricsText out;
    out.family("muster_build_info", Type::Gauge,
               "Always 1. The version label contains the muster version.");
    std::string version = api::stat(input.stats, "runtime", "version");
    constexpr std::string_view program = "muster ";
    if (version.starts_with(program))
        version.erase(0, program.size());
    out.sample(1, {{"version", version}});
    if (const auto uptime = format::parse_duration(api::stat(input.stats, "agent", "uptime"))) {
        out.family("muster_uptime_seconds", Type::Gauge, "Time since the agent started.");
        out.sample(seconds(*uptime));
    }
    members(input, out);
    probes(input, out);
    round_trips(input, out);
    agreement(input, out);
    add_table(scalar_metrics, input, out);
    add_table(labelled_metrics, input, out);
    out.family("muster_messages_total", Type::Counter, "Messages in UDP packets, by kind.");
    traffic(input, "messages", swim::packet_messages, "", out);
    out.family("muster_message_bytes_total", Type::Counter,
               "Bytes of messages in UDP packets, by kind.");
    traffic(input, "messages", swim::packet_messages, "_bytes", out);
    out.family("muster_stream_bytes_total", Type::Counter,
               "Bytes in TCP streams, by kind of message.");
    traffic(input, "streams", swim::stream_messages, "_bytes", out);
    out.family("muster_rejected_total", Type::Counter,
               "Rejected packets and streams, by reason. The reason filter counts queries whose "
               "filters could not be evaluated.");
    per_key(input, "rejected", "", "reason", out);
    out.family("muster_api_refused_total", Type::Counter,
               "Refused connections and requests to the local API, by reason.");
    per_key(input, "api", "refused_", "reason", out);
    loop_lag(input, out);
    leadership(input, out);
    writable(input, out);
    add_hook_metrics(input, out);
    add_lock_metrics(input, out);
    add_service_metrics(input, out);
    add_data_metrics(input, out);
    add_kv_metrics(input, out);
    add_host_metrics(input, out);
    return out.text();
}

}  // namespace muster::http
