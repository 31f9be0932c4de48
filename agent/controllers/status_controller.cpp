#include "agent/controllers/status_controller.h"

#include <sched.h>
#include <sys/prctl.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "agent/controllers/stats.h"
#include "agent/core/ring/rings.h"
#include "agent/features/events/log_lines.h"
#include "agent/features/history/explain.h"
#include "agent/platform/net/error_text.h"
#include "agent/platform/net/interfaces.h"
#include "agent/platform/os/replace_file.h"

namespace muster {

namespace {

// For a unit without root, nearly every sandboxing option implies NoNewPrivileges.
bool is_under_systemd_sandbox() {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): the environment does not change while the agent runs
    return std::getenv("INVOCATION_ID") != nullptr && ::prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0) == 1;
}

unsigned usable_cpus() {
    cpu_set_t set;
    CPU_ZERO(&set);
    return sched_getaffinity(0, sizeof set, &set) == 0 ? static_cast<unsigned>(CPU_COUNT(&set)) : 1;
}

// Returns the live members that advertise this agent's address. A failed or left member does not
// count, because this agent may have replaced it.
std::vector<std::string> members_at_address(const std::vector<MemberView>& members,
                                            const Endpoint& advertise) {
    std::vector<std::string> names;
    for (const MemberView& member : members) {
        if (!member.self && member.status == cluster::Status::Alive &&
            member.endpoint.plain() == advertise.plain()) {
            names.push_back(events::quote_name(member.name));
        }
    }
    return names;
}

// Returns the members whose address family this agent cannot reach. A dual-stack socket reaches the
// family that the agent does not advertise only if the host has an address in it.
std::vector<std::string> members_of_other_family(const std::vector<MemberView>& members,
                                                 const diagnostics::Facts& facts) {
    const auto is_other = [&](const Endpoint& ip) { return ip.is_ipv4() != facts.uses_ipv4(); };
    const std::vector<Endpoint> own = net::own_addresses();
    const bool has_both = std::any_of(own.begin(), own.end(), [&](const Endpoint& ip) {
        return is_other(ip) && !ip.is_loopback();
    });
    std::vector<std::string> found;
    for (const MemberView& member : members) {
        const bool is_reachable =
            !is_other(member.endpoint) ||
            (facts.is_dual_stack() && (has_both || member.endpoint.is_loopback()));
        if (!is_reachable && member.status != cluster::Status::Left)
            found.push_back(events::quote_name(member.name) + " at " + member.endpoint.to_string());
    }
    return found;
}

diagnostics::Facts::Socket socket_facts(const GossipTransport& transport, std::size_t members) {
    const net::ReceiveQueue queue = transport.receive_queue();
    const net::UdpCounters& udp = transport.udp_counters();
    diagnostics::Facts::Socket socket;
    socket.requested_buffer = queue.requested_bytes;
    socket.granted_buffer = queue.granted_bytes;
    socket.members = members;
    if (udp.last_send_error) {
        socket.send_error = net::send_error_text(udp.last_send_error_to, udp.last_send_error);
        socket.send_error_to = udp.last_send_error_to;
        socket.send_advice = net::send_error_advice(udp.last_send_error);
    }
    return socket;
}

// A name conflict is resolved once the member is at the claimant's address, which means that its
// host was replaced, or once no member has the name.
std::vector<diagnostics::Facts::Conflict> unresolved_conflicts(
    const Node& node, const std::vector<diagnostics::HealthWindow::Conflict>& conflicts) {
    std::vector<diagnostics::Facts::Conflict> unresolved;
    for (const auto& [at, claim] : conflicts) {
        const std::optional<MemberView> member = node.member(claim.name);
        if (member && member->status != cluster::Status::Left &&
            member->endpoint.plain() != claim.other.plain()) {
            unresolved.push_back({events::quote_name(claim.name), claim.ours.plain().to_string(),
                                  claim.other.plain().to_string(), claim.name == node.name()});
        }
    }
    return unresolved;
}

std::vector<std::string> describe_voters(const Node& node, const std::vector<Bytes>& names) {
    std::vector<std::string> texts;
    for (const Bytes& name : names) {
        const std::optional<MemberView> member = node.member(name);
        std::string state = member ? to_string(member->status) : "not a member";
        if (member && member->status == cluster::Status::Alive)
            state += ", but not responding as a voter";
        texts.push_back(events::quote_name(name) + " (" + state + ")");
    }
    return texts;
}

// Returns when the last of `names` failed or left, or nullopt unless all have. Members from the
// snapshot are listed as failed since `started`, and do not count.
std::optional<TimePoint> all_down_since(const Node& node, const std::vector<Bytes>& names,
                                        TimePoint started) {
    std::optional<TimePoint> since;
    for (const Bytes& name : names) {
        const std::optional<MemberView> member = node.member(name);
        if (!member || member->status == cluster::Status::Alive || member->since <= started)
            return std::nullopt;
        since = std::max(since.value_or(started), member->since);
    }
    return since;
}

std::vector<diagnostics::Facts::Ring> ring_facts(const Node& node) {
    std::vector<diagnostics::Facts::Ring> rings;
    for (const ring::Tracker& tracker : node.rings().all()) {
        const ring::RingSettings& settings = tracker.settings();
        // Every agent has such a ring, used or not. Only drains and weights of 0 can empty it.
        if (settings.replicas == 1 && settings.filter.empty() && settings.service.empty())
            continue;
        const ring::SharedMembers pending = tracker.pending();
        const std::vector<ring::Member>& members =
            (pending ? pending : tracker.in_use())->members();
        const auto owners = std::count_if(members.begin(), members.end(),
                                          [](const ring::Member& each) { return each.weight > 0; });
        rings.push_back({events::quote_name(settings.name), members.size(),
                         static_cast<std::size_t>(owners), settings.replicas});
    }
    return rings;
}

}  // namespace

AgentStatus StatusController::summary() const {
    const events::Reachability reachability = agent_.driver.reachability();
    const election::LeaderStatus election = agent_.driver.leader();
    AgentStatus status;
    status.alive = reachability.alive;
    status.known = std::max(reachability.known, status.alive + agent_.driver.node().stats().failed);
    status.joined = reachability.alive > 1 || agent_.discovery.has_no_peers();
    status.shutting_down = agent_.shutdown.in_progress() || agent_.loop.stopped();
    status.overdue = agent_.loop.overdue();
    status.mode = election.mode;
    if (const auto presumed = election.presumed()) {
        status.leader = presumed->name;
        status.term = presumed->term;
    }
    status.voters_reachable = election.reachable;
    status.voters_needed = election.needed;
    return status;
}

api::Stats StatusController::stats() const {
    const Node& node = agent_.driver.node();
    const AgentStatus status = summary();
    return describe(StatsSource{.node = node.stats(),
                                .udp = agent_.transport.udp_counters(),
                                .receive_queue = agent_.transport.receive_queue(),
                                .streams = agent_.transport.stream_counters(),
                                .api = agent_.server->stats(),
                                .advertise = agent_.discovery.address().choice(),
                                .bind = agent_.transport.bound(),
                                .rpc = agent_.server->rpc_endpoint(),
                                .api_path = agent_.api_path,
                                .data_dir = agent_.snapshotter.directory(),
                                .store_error = agent_.snapshotter.last_error(),
                                .store_writes = agent_.snapshotter.writes(),
                                .store_failures = agent_.snapshotter.failures(),
                                .journal_error = agent_.journal.last_error(),
                                .journal_recorded = agent_.journal.recorded(),
                                .journal_lost = agent_.journal.lost(),
                                .journal_failures = agent_.journal.failures(),
                                .journal_bytes = agent_.journal.bytes(),
                                .log_dropped = agent_.log.dropped(),
                                .loop_lag = agent_.loop.lag(),
                                .worst_lag = agent_.loop.lag().worst(now()),
                                .now = now(),
                                .uptime = now() - started_,
                                .name = node.name(),
                                .version = agent_.version,
                                .joined = status.joined,
                                .ending = status.shutting_down,
                                .drained = node.draining(),
                                .held_out = node.own_hold().has_value(),
                                .hooks = agent_.hooks.specs(),
                                .tags = node.tags(),
                                .cpus = usable_cpus(),
                                .encrypted = agent_.seal.has_keys(),
                                .view_fingerprint = node.view_fingerprint(),
                                .rings = &node.rings(),
                                .services = agent_.instances.stats(),
                                .locks = agent_.locks.stats(),
                                .member_data = agent_.member_data.stats()});
}

void StatusController::replay_log(events::Subscriber& subscriber) const {
    agent_.log.recent([&](LogLevel level, std::int64_t wall_ns, std::string_view text) {
        subscriber.on_log(level, wall_ns, text);
    });
}

// Returns "03:12" in UTC, preceded by the date if that is not today.
std::string StatusController::time_of_day(TimePoint at) const {
    constexpr std::size_t date_length = 10;
    constexpr std::size_t minutes_end = 16;
    const std::string text = history::timestamp_text(agent_.loop.clock().wall(at));
    const std::string today = history::timestamp_text(agent_.loop.clock().wall(now()));
    const std::size_t begin =
        today.compare(0, date_length, text, 0, date_length) == 0 ? date_length + 1 : 0;
    return text.substr(begin, minutes_end - begin);
}

std::optional<std::string> StatusController::partition_warning() const {
    const std::optional<TimePoint>& since = agent_.health.partitioned_since();
    if (!since)
        return std::nullopt;
    const events::Reachability reachability = agent_.driver.reachability();
    return std::to_string(reachability.alive) + " of " + std::to_string(reachability.known) +
           " known members reachable (fewer than half since " + time_of_day(*since) + ")";
}

// ---- Facts for `muster info` and `muster doctor` ----

std::vector<std::string> StatusController::key_warnings() const {
    const swim::Seal& seal = agent_.seal;
    std::vector<std::string> all;
    if (!seal.has_keys()) {
        all.emplace_back(
            "gossip is not encrypted: anyone on this network can read it and join the cluster (see "
            "--keyring)");
        return all;
    }
    if (!seal.encrypts())
        all.emplace_back("outgoing gossip is not encrypted: verify_outgoing is off");
    if (!seal.requires_encryption()) {
        all.emplace_back(
            "incoming gossip is accepted even if it is not encrypted: verify_incoming is off");
    }
    if (!agent_.keyring_file.empty()) {
        if (auto result = os::can_replace(agent_.keyring_file); !result) {
            all.push_back("keys cannot be changed on this agent: " + result.error().text +
                          " (move the keyring file to the data directory; see --keyring)");
        }
    }
    return all;
}

// Returns the facts that both `muster info` and `muster doctor` report.
diagnostics::Facts StatusController::shared_facts() const {
    diagnostics::Facts facts;
    facts.advertise_warning = agent_.discovery.address().choice().warning;
    if (const auto& failures = agent_.transport.decrypt_failures(); !failures.empty()) {
        facts.decrypt_failures =
            diagnostics::recent_senders(failures, now(), agent_.driver.members());
    }
    if (agent_.seal.has_keys() && agent_.api_config.auth_key.empty())
        facts.rpc_without_token = agent_.api_config.rpc;
    facts.recent = agent_.health.recent_counters();
    facts.socket = socket_facts(agent_.transport, agent_.driver.reachability().alive);
    const NodeStats stats = agent_.driver.node().stats();
    facts.health = stats.health;
    facts.connectivity = stats.connectivity;
    facts.slowdown = stats.slowdown;
    facts.missing_since = partition_warning();
    if (const auto& hold = agent_.driver.node().own_hold())
        facts.held_out = {hold->reason, hold->watchers, hold->until - now()};
    facts.store_error = agent_.snapshotter.last_error();
    facts.data_losses = agent_.losses.entries();
    facts.data_loss_file = agent_.losses.path();
    facts.vote_error = agent_.leader.store_error();
    facts.journal_error = agent_.journal.last_error();
    facts.hooks = agent_.hooks.status();
    return facts;
}

std::vector<std::string> StatusController::warnings() const {
    diagnostics::Facts facts = shared_facts();
    facts.key_warnings = key_warnings();
    facts.journal_lost = agent_.journal.lost();
    facts.log_dropped = agent_.log.dropped();
    facts.missed_events = agent_.driver.node().stats().missed_events;
    return diagnostics::warnings(facts);
}

std::vector<api::Finding> StatusController::findings() const {
    diagnostics::Facts facts = shared_facts();
    add_network_facts(facts);
    add_election_facts(facts);
    facts.instances = agent_.instances.local_instances();
    facts.is_sandboxed = is_under_systemd_sandbox();
    facts.locks = agent_.locks.facts();
    facts.member_data = agent_.member_data.facts();
    if (agent_.driver.node().has_joined())
        facts.rings = ring_facts(agent_.driver.node());
    facts.hook_specs = agent_.hooks.specs();
    facts.reload_error = agent_.reloader.last_error();
    facts.needs_restart = agent_.reloader.needs_restart();
    facts.worst_lag = agent_.loop.lag().worst(now());
    if (const std::optional<diagnostics::HealthWindow::ClockStep> step =
            agent_.health.window().clock_step(now())) {
        facts.clock_step = step->by;
    }
    return diagnostics::diagnose(facts);
}

void StatusController::add_network_facts(diagnostics::Facts& facts) const {
    const Node& node = agent_.driver.node();
    const net::AdvertiseAddress& address = agent_.discovery.address();
    const std::vector<MemberView> members = agent_.driver.members();
    facts.alone = agent_.driver.reachability().alive <= 1;
    facts.unresolved_seeds = agent_.discovery.unresolved_seeds();
    facts.unreachable_seeds = agent_.discovery.silent_seeds(facts.alone);
    // Peers that have failed or left explain the silence.
    facts.mdns_problem = agent_.discovery.mdns_problem(/*alone=*/members.size() <= 1);
    facts.left_without_seeds = facts.alone && node.rejoin_skipped();
    if (const auto seed = address.own_seed(); seed && facts.alone)
        facts.own_seed = seed->to_string();
    facts.bind = address.bind();
    facts.advertise = node.advertise();
    facts.members_at_own_address = members_at_address(members, node.advertise());
    facts.other_family_members = members_of_other_family(members, facts);
    facts.paths = node.probe_paths(now());
    facts.large_packet_loss = node.stats().repair.large_packet_loss;
    facts.conflicts = unresolved_conflicts(node, agent_.health.window().conflicts(now()));
}

// A problem is reported once it has outlasted a restart or an election, or as soon as gossip
// confirms what this voter observes.
void StatusController::add_quorum_facts(const election::LeaderStatus& status,
                                        diagnostics::Facts& facts) const {
    const Node& node = agent_.driver.node();
    const diagnostics::HealthWindow& window = agent_.health.window();
    const bool is_voter = is_voter_in(status, node.name());
    const auto began = [&](std::optional<TimePoint> sampled, const std::vector<Bytes>& voters) {
        return sampled || !is_voter ? sampled : all_down_since(node, voters, started_);
    };
    if (const auto since = began(window.leaderless_since(now()), status.missing);
        since && lacks_leader(status)) {
        const bool is_current = is_voter || status.awaiting_bootstrap;
        facts.no_leader = {
            time_of_day(*since), describe_voters(node, status.missing), status.voters.size(),
            is_current ? status.reason : agent_.health.leaderless_reason().value_or(""),
            status.awaiting_bootstrap};
        return;
    }
    const std::vector<Bytes> unreachable = unreachable_voters(status, node);
    if (const auto since = began(window.voter_missing_since(now()), unreachable);
        since && !unreachable.empty()) {
        facts.reduced_quorum = {time_of_day(*since), describe_voters(node, unreachable),
                                status.voters.size(), status.needed};
    }
}

void StatusController::add_election_facts(diagnostics::Facts& facts) const {
    const election::LeaderStatus status = agent_.driver.leader();
    add_quorum_facts(status, facts);
    facts.voter_count = {status.voters.size(), status.target, agent_.leader.expected_voters()};
    facts.vote_write_age = agent_.leader.write_age();
    // An agent that has not joined cannot tell whether there are voters.
    facts.lacks_voters = status.mode == election::Mode::View && summary().joined;
    facts.election_is_off = status.mode == election::Mode::Off;
    for (const election::StrandedStandby& standby : status.stranded) {
        facts.stranded_commands.push_back({events::quote_name(standby.name),
                                           events::quote_name(standby.voter),
                                           events::quote_name(status.leader.value_or(""))});
    }
    for (const auto& other : status.conflict) {
        facts.other_clusters.push_back("a voter set " +
                                       (other.leader.empty()
                                            ? "with no known leader"
                                            : "led by " + events::quote_name(other.leader)) +
                                       " in term " + std::to_string(other.term));
    }
}

}  // namespace muster
