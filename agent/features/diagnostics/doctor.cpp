#include "agent/features/diagnostics/doctor.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/features/events/log_lines.h"
#include "agent/features/history/conflict_advice.h"
#include "agent/platform/format/escape.h"
#include "swim/base/lists.h"

namespace muster::diagnostics {

namespace {

// This many recent suspicions of this agent indicate a real problem.
constexpr std::uint64_t min_refutations = 3;
// The network is suspect if a third of at least this many probes failed.
constexpr std::uint64_t min_probes = 20;
constexpr std::uint64_t probe_failure_divisor = 3;
// Acks from this many members, or from all, show whether the problem is local or remote.
constexpr std::size_t min_responders = 5;
constexpr std::uint64_t min_stalls = 3;
constexpr std::uint64_t min_push_pulls = 4;
constexpr std::uint64_t min_unsent_packets = 3;
// What a full packet takes of the receive buffer: 2,304 bytes of the doubled size.
constexpr std::uint64_t buffer_per_packet = 1152;
constexpr Duration stalled_vote_write = std::chrono::seconds(5);
constexpr Duration long_stall = std::chrono::seconds(1);
constexpr char wan_advice[] =
    "if the round trips are always this long, you can set profile = \"wan\" on all hosts, but a "
    "crash then takes about 36 s to detect instead of 5 s";

// The peers' packets keep their conntrack entries alive, so the entries never expire by themselves.
std::string nat_advice(const Facts& facts) {
    if (!facts.is_behind_nat)
        return "";
    return fmt::format(
        "this host does not have the address {}, so correct `advertise` unless a NAT forwards it; "
        "if this agent was restarted in a bridged container, stale conntrack entries may send UDP "
        "to the old container: run conntrack -D -p udp --dport {} on the container's host, or use "
        "the host's network; otherwise ",
        facts.advertise.ip_text(), facts.advertise.port());
}

void check_connectivity(const Facts& facts, Report& out) {
    const std::string removal = facts.is_enrolled ? "evict" : "force-leave";
    const std::string advice = fmt::format(
        "{}check for a network partition (run muster reachability here and on another host); run "
        "muster join ADDRESS if all hosts have new addresses; run muster {} for each member that "
        "is gone permanently, but look at muster services first, because instances that still "
        "accept connections get traffic until then",
        nat_advice(facts), removal);
    if (facts.missing_since) {
        out.warn(Rank::Partition, *facts.missing_since);
        out.add(
            {"fewer than half of the known members are reachable", *facts.missing_since, advice});
    } else if (is_cut_off(facts.connectivity)) {
        const bool is_isolated = facts.connectivity == swim::Connectivity::Isolated;
        const std::string problem =
            is_isolated ? "this agent is isolated" : "this agent is in a minority";
        const std::string evidence = is_isolated
                                         ? "no other member answers its pings"
                                         : "at least half of the members do not answer its pings";
        out.warn(Rank::Partition, problem + ": " + evidence);
        out.add({problem, evidence + ", so either they are down or it is cut off", advice});
    }
}

void check_congestion(const Facts& facts, Report& out) {
    if (facts.slowdown == 1)
        return;
    const std::string problem = "this agent has slowed down";
    out.warn(Rank::Health, problem + ": the network may be congested, or this host overloaded");
    out.add({problem,
             "the acks of several members were late, or the agent stalled; it probes, gossips and "
             "detects failures " +
                 std::to_string(facts.slowdown) + " times more slowly for now",
             std::string("check the network for congestion and this host for CPU starvation; ") +
                 wan_advice});
}

void check_held_out(const Facts& facts, Report& out) {
    if (!facts.held_out)
        return;
    const Facts::HeldOut& hold = *facts.held_out;
    const std::string problem = "this agent is held out: the other members list it as failed";
    const auto remaining = std::chrono::ceil<std::chrono::seconds>(hold.remaining);
    out.warn(Rank::Partition, problem);
    out.add({problem,
             cluster::describe(hold.reason) + (" (reported by " + join(hold.reported_by)) +
                 "); it is not ready and owns no ring keys",
             "the hold ends in " + format::duration_to_string(remaining) +
                 " if the problem does not recur; to end it now, run muster release"});
}

void check_seeds(const Facts& facts, Report& out) {
    const std::string prefix = facts.alone ? "this agent is alone: " : "";
    for (const std::string& seed : facts.unresolved_seeds) {
        out.add({prefix + "a seed's name cannot be resolved", seed,
                 "check name resolution on this host (getent hosts NAME), or correct `join`; "
                 "the lookup is retried, and known members are not affected"});
    }
    for (const std::string& seed : facts.unreachable_seeds) {
        out.add({prefix + "a seed could not be joined", seed,
                 "check that an agent is running there, that its port is open for UDP and TCP, "
                 "and that both agents have the same keys and label, or were invited to the same "
                 "cluster; the join is retried"});
    }
    for (const Error& seed : facts.declined_seeds) {
        const bool has_refused = seed.code == ErrorCode::JoinRefused;
        out.add({prefix + "a seed was not joined, because it is in another cluster", seed.text,
                 std::string(
                     "remove it from `join` and restart this agent; to move this host there, first "
                     "remove it from the other members' `join` and restart them, then stop the "
                     "agent, empty its data directory and start it with only that seed; to "
                     "merge the two clusters, run muster join ") +
                     (has_refused ? "on that host, with this host's address"
                                  : "here, with that address")});
    }
    if (!facts.refused_cluster.empty()) {
        out.add({"this host's former cluster is trying to reconnect",
                 facts.refused_cluster + " has tried within the last 5 minutes; it lists this "
                                         "agent, but none of its members or seeds",
                 "once that cluster lists this host as failed or left, run muster force-leave "
                 "--prune NAME there, and remove this host from `join`; to merge the two clusters, "
                 "run muster join ADDRESS here"});
    }
    if (!facts.join_command_error.empty()) {
        out.add({prefix + "`join_command` is failing", facts.join_command_error,
                 "run the command as the agent's user, and correct it; it is retried, and other "
                 "seeds and known members are not affected"});
    }
    if (!facts.mdns_problem.empty()) {
        out.add({prefix + "mDNS discovery is not finding agents", facts.mdns_problem,
                 "check that the agents have the same `discover` name, that their network carries "
                 "multicast, and that UDP port 5353 is open; otherwise set `join`"});
    }
    if (facts.left_without_seeds) {
        out.add({"this agent is alone and is not trying to rejoin",
                 "it left its cluster with `muster leave` or by a stop of version 0.7.0, or its "
                 "seeds were replaced while it was stopped",
                 "run muster join ADDRESS with any member's address, and add --replay if its hooks "
                 "should get the user events that it has missed"});
    }
    if (!facts.own_seed.empty()) {
        out.add({"this agent is alone: every seed is its own advertised address",
                 facts.own_seed + " is not an address of this host",
                 "if `advertise` was copied from another host, remove or correct it (musterd "
                 "--advertise ADDR[:PORT]); otherwise add another member to `join`"});
    }
}

std::string member_names(const std::vector<Bytes>& names) {
    constexpr std::size_t max_shown = 10;
    return join_first(names, max_shown, events::quote_name);
}

void check_udp(const Facts& facts, Report& out) {
    const ProbePaths& paths = facts.paths;
    if (paths.responded >= std::min(paths.others, min_responders) &&
        2 * paths.streamed > paths.responded) {
        out.add({"UDP probes fail, but TCP works",
                 fmt::format("{} of {} answered recent probes only over TCP", paths.streamed,
                             pluralize(paths.responded, "member", "members")),
                 fmt::format(
                     "{}open UDP port {} in both directions on all hosts, check the MTU, and check "
                     "that other members can reach {} (behind NAT, set `advertise` or --advertise)",
                     nat_advice(facts), facts.bind.port(), facts.advertise.plain().to_string())});
    } else if (!paths.cut.empty()) {
        out.add({"this agent cannot reach " + member_names(paths.cut) + " directly",
                 "for over a minute, probes were answered only through other members or over TCP",
                 fmt::format("{}check the routes and firewall rules between these hosts, and open "
                             "port {} for UDP and TCP in both directions",
                             nat_advice(facts), facts.bind.port())});
    }
}

void check_slow_links(const Facts& facts, Report& out) {
    if (facts.paths.slow.empty())
        return;
    out.add({"the link to " + member_names(facts.paths.slow) + " is slow",
             "several recent probes were answered directly, but only after swim.probe_timeout",
             std::string("check both ends for a full uplink or CPU starvation; ") + wan_advice});
}

void check_mtu(const Facts& facts, Report& out) {
    if (!facts.large_packet_loss)
        return;
    const swim::LargePacketLoss& loss = *facts.large_packet_loss;
    constexpr std::size_t fits_ipv6_minimum = 1200;  // with all headers, in an MTU of 1,280
    const std::size_t budget =
        loss.lost_size > fits_ipv6_minimum ? fits_ipv6_minimum : loss.delivered_size;
    out.add({"large UDP packets are lost, so gossip often needs repair",
             fmt::format("{} answered every ping of {} bytes and none of {}",
                         events::quote_name(loss.peer), loss.delivered_size, loss.lost_size),
             "set `swim.packet_budget = " + std::to_string(budget) +
                 "` on all hosts and restart them, or let IP fragments and ICMP pass on the path "
                 "with the small MTU"});
}

// Most distributions grant less than the agent requests, and small clusters never notice. So the
// size is reported only if packets were dropped, or if one packet from each member would not fit.
void check_receive_buffer(const Facts& facts, Report& out) {
    const Facts::Socket& socket = facts.socket;
    const bool is_capped = socket.granted_buffer < socket.requested_buffer;
    const std::string size =
        fmt::format("the UDP receive buffer has {} KiB instead of the {} KiB requested",
                    socket.granted_buffer / 1024, socket.requested_buffer / 1024);
    const std::string raise =
        "run sysctl -w net.core.rmem_max=" + std::to_string(socket.requested_buffer) +
        ", add that setting to /etc/sysctl.d, and restart musterd";
    if (facts.recent.packets_dropped > 0) {
        const std::string dropped =
            "the kernel dropped " +
            pluralize(facts.recent.packets_dropped, "incoming packet", "incoming packets") +
            " recently";
        out.warn(Rank::Socket, dropped + " (see `muster doctor`)");
        out.add({"packets arrive faster than this agent reads them",
                 is_capped ? dropped + "; " + size : dropped,
                 is_capped ? raise
                           : "check this host for CPU starvation, and find what floods UDP port " +
                                 std::to_string(facts.bind.port())});
    } else if (is_capped && socket.members * buffer_per_packet > socket.granted_buffer) {
        out.warn(Rank::Socket, size + " (see `muster doctor`)");
        out.add({"the receive buffer is too small for this cluster",
                 fmt::format("{}; it cannot hold one packet from each of {} members", size,
                             socket.members),
                 raise});
    }
}

void check_send_errors(const Facts& facts, Report& out) {
    // Other findings explain the errors of a lost address, and those for members of another family.
    const bool is_explained = !facts.interface_without_bind.empty() ||
                              (!facts.other_family_members.empty() &&
                               facts.socket.send_error_to.is_ipv4() != facts.uses_ipv4());
    if (facts.recent.packets_unsent < min_unsent_packets || is_explained ||
        facts.socket.has_regained_route) {
        return;
    }
    const std::string evidence = std::to_string(facts.recent.packets_unsent) +
                                 " packets could not be sent recently; " + facts.socket.send_error;
    out.warn(Rank::Socket, evidence);
    out.add({"this host refuses to send some of this agent's packets", evidence,
             facts.socket.send_advice});
}

void check_tcp(const Facts& facts, Report& out) {
    const HealthCounters& recent = facts.recent;
    if (recent.push_pulls < min_push_pulls ||
        3 * recent.push_pulls_failed < 2 * recent.push_pulls ||
        recent.probes_failed * probe_failure_divisor >= recent.probes) {
        return;
    }
    out.add({"push/pull over TCP fails, but probes succeed",
             fmt::format("{} of {} failed recently", recent.push_pulls_failed,
                         pluralize(recent.push_pulls, "push/pull", "push/pulls")),
             "open TCP port " + std::to_string(facts.bind.port()) +
                 " in both directions on all hosts; push/pull recovers lost updates and heals "
                 "partitions"});
}

void check_address_family(const Facts& facts, Report& out) {
    if (facts.other_family_members.empty())
        return;
    const std::string ours = facts.uses_ipv4() ? "IPv4" : "IPv6";
    const std::string theirs = facts.uses_ipv4() ? "IPv6" : "IPv4";
    // Both forms listen on both families. Each prefers to advertise the family in use now.
    const std::string wildcard =
        (facts.uses_ipv4() ? ":" : "[::]:") + std::to_string(facts.bind.port());
    const std::string cause = facts.is_dual_stack() ? "this host has no " + theirs + " address"
                                                    : "this agent is bound only to " + ours;
    const std::string remedy =
        facts.is_dual_stack()
            ? "give this host an " + theirs + " address"
            : fmt::format("bind this agent to both families (bind = \"{}\", or musterd --bind {})",
                          wildcard, wildcard);
    out.add({fmt::format("members advertise {} addresses, but {}", theirs, cause),
             join(facts.other_family_members),
             fmt::format("{}, or make those members advertise an {} address (musterd --advertise)",
                         remedy, ours)});
}

void check_refutations(const Facts& facts, Report& out) {
    const HealthCounters& recent = facts.recent;
    if (recent.refutations < min_refutations)
        return;
    const bool probes_fail =
        recent.probes > 0 && recent.probes_failed * probe_failure_divisor >= recent.probes;
    out.add(
        {probes_fail ? "other members keep suspecting this agent, and many of its own probes fail"
                     : "other members keep suspecting this agent",
         fmt::format("it refuted {} recently; {} of its own {} failed",
                     pluralize(recent.refutations, "suspicion", "suspicions"), recent.probes_failed,
                     pluralize(recent.probes, "probe", "probes")),
         "check that other members can reach " + facts.advertise.plain().to_string() +
             " over UDP (`advertise` or --advertise), and check this host for packet loss and CPU "
             "starvation; if only two hosts are running, or several have bad links, the fault may "
             "be on another host"});
}

void check_probe_failures(const Facts& facts, Report& out) {
    const HealthCounters& recent = facts.recent;
    if (recent.probes < min_probes ||
        recent.probes_failed * probe_failure_divisor < recent.probes ||
        recent.refutations >= min_refutations) {
        return;
    }
    out.add({"many of this agent's probes fail",
             fmt::format("{} of {} failed recently", recent.probes_failed,
                         pluralize(recent.probes, "probe", "probes")),
             "check this host's network for packet loss, and check whether members are down "
             "(muster members)"});
}

void check_stalls(const Facts& facts, Report& out) {
    if (facts.recent.stalls < min_stalls && facts.worst_lag < long_stall)
        return;
    out.add({"this agent has stalled",
             pluralize(facts.recent.stalls, "recent stall", "recent stalls") +
                 "; the worst event loop lag was " + rounded(facts.worst_lag),
             "check this host for high load, CPU limits on the service (CPUQuota), swapping and "
             "virtual machine pauses"});
}

void check_health_score(const Facts& facts, Report& out) {
    if (facts.health == 0)
        return;
    const std::string score =
        "this agent's health score is " + std::to_string(facts.health) + " (0 is healthy)";
    out.warn(Rank::Health, score + ": it may be losing packets or be short of CPU");
    out.add({score,
             "the score rises when this agent stalls, is suspected or gets no answer to probes; a "
             "higher score slows its failure detection",
             "the score falls as probes succeed; if it stays high, check this host's load and "
             "network"});
}

void check_keys(const Facts& facts, Report& out) {
    for (const RecentSender& sender : facts.decrypt_failures) {
        const std::string packets = pluralize(sender.packets, "packet", "packets");
        if (sender.is_member) {
            out.warn(Rank::Keys, fmt::format("{} from {} could not be decrypted: check its keyring",
                                             packets, sender.description));
        }
        out.add(
            {"packets from " + sender.description + " cannot be decrypted",
             packets + " matched no key in this agent's keyring",
             facts.is_enrolled
                 ? "the sender was evicted, is not enrolled or has just caught up (see muster "
                   "hosts); stop the agent on an evicted host; invite and enrol a new one; for a "
                   "host that missed a change of the admin key, follow \"Readmit a host\" in "
                   "docs/security.md"
                 : "compare the keys on both hosts (muster keys status, or the keyring files), and "
                   "check that the sender encrypts; if the sender's cluster uses invitations, "
                   "invite and enrol this host instead"});
    }
    for (const std::string& warning : facts.key_warnings)
        out.warn(Rank::Keys, warning);
}

void check_rpc_token(const Facts& facts, Report& out) {
    if (!facts.rpc_without_token)
        return;
    const std::string evidence =
        "rpc_addr " + facts.rpc_without_token->to_string() + " has no token";
    const std::string problem = "every local user can read the cluster key";
    out.warn(Rank::Keys, fmt::format("{}: {} (set rpc_auth)", evidence, problem));
    out.add({problem, evidence,
             "set `rpc_auth` or remove `rpc_addr`, and restart musterd; if this host has untrusted "
             "users, also run muster keys rotate"});
}

void check_bind_address(const Facts& facts, Report& out) {
    const std::string& interface = facts.interface_without_bind;
    if (interface.empty())
        return;
    out.add(
        {"this agent's address is gone",
         fmt::format("it listens on {}, which {} no longer has", facts.bind.ip_text(), interface),
         "if " + interface +
             " has a new address, restart musterd; otherwise check the link and DHCP"});
}

void check_advertise_address(const Facts& facts, Report& out) {
    if (facts.advertise_warning.empty())
        return;
    out.warn(Rank::Address, facts.advertise_warning);
    out.add({"other members may be unable to reach this agent's advertised address",
             facts.advertise_warning,
             facts.awaits_network
                 ? "check the link and DHCP before anything else; the agent rejoins once this host "
                   "has an address"
                 : "check the link and DHCP; if this host has a reachable address, advertise it "
                   "(set `advertise` or --advertise)"});
}

void check_duplicate_address(const Facts& facts, Report& out) {
    for (const std::string& name : facts.members_at_own_address) {
        out.add({name + " and this agent advertise the same address",
                 facts.advertise.plain().to_string(),
                 "if `advertise` was copied from one host to the other, remove or correct it "
                 "(musterd --advertise ADDR[:PORT])"});
    }
}

void check_rings(const Facts& facts, Report& out) {
    for (const Facts::Ring& each : facts.rings) {
        if (each.owners >= each.replicas)
            continue;
        out.add({"ring " + each.name +
                     (each.owners == 0 ? " has no owner" : " has fewer owners than replicas"),
                 fmt::format("{} configured; {} the ring, {} of them drained or of weight 0",
                             pluralize(each.replicas, "replica", "replicas"),
                             pluralize(each.members, "live member matches", "live members match"),
                             each.members - each.owners),
                 "start or undrain members that have the ring's tags and service, or correct its "
                 "[[ring]] table"});
    }
}

void check_reload(const Facts& facts, Report& out) {
    if (!facts.reload_error.empty()) {
        out.add({"the last reload failed, so the previous configuration is in use",
                 facts.reload_error,
                 "correct that error and run muster reload; until then, a restart may fail"});
    }
    if (!facts.needs_restart.empty()) {
        out.add(
            {"changed settings are not in effect", join(facts.needs_restart), "restart musterd"});
    }
}

// Waiting does not help an agent that is alone, because no member would bring it the change.
std::string name_holder_remedy(const Facts& facts) {
    if (!facts.alone)
        return history::name_conflict_advice(facts.is_enrolled);
    return "no member is reachable to accept it, so start one. If the host at that address is "
           "gone, "
           "you can instead restart musterd here, which lets this agent lead";
}

std::string conflict_remedy(const Facts& facts, const Facts::Conflict& conflict) {
    std::string advice = history::name_conflict_advice(facts.is_enrolled);
    if (!facts.alone || conflict.own)
        return advice;
    return fmt::format(
        "if both hosts have new addresses, run muster join {}, and repeat that after a minute if "
        "it warns. Otherwise, {}",
        conflict.other, advice);
}

void check_name_conflicts(const Facts& facts, Report& out) {
    if (facts.name_holder) {
        out.add({"the other members have not accepted this agent",
                 fmt::format("they list its name at {}, but it is at {}",
                             facts.name_holder->to_string(), facts.advertise.plain().to_string()),
                 name_holder_remedy(facts)});
    }
    for (const Facts::Conflict& conflict : facts.conflicts) {
        out.add({conflict.own ? "another host uses this agent's name, " + conflict.name
                              : "two hosts use the name " + conflict.name,
                 conflict.other + " recently claimed the name of " + conflict.ours,
                 conflict_remedy(facts, conflict) +
                     (". This finding ends " + rounded(HealthWindow::conflict_ttl) +
                      " after the last claim")});
    }
}

void check_missed_events(const Facts& facts, Report& out) {
    if (facts.missed_events > 0) {
        out.warn(Rank::Partition, "this agent has missed at least " +
                                      pluralize(facts.missed_events, "user event", "user events") +
                                      " (see the gaps in `muster history`)");
    }
    if (facts.recent.missed_events == 0)
        return;
    out.add({"this agent has missed user events",
             "at least " + pluralize(facts.recent.missed_events, "event", "events") +
                 " recently did not arrive before the event buffer overflowed",
             "if this agent was down or cut off, send the events that it needs again; otherwise "
             "send fewer or smaller events, because gossip has limited capacity and Serf agents do "
             "not rate-limit events"});
}

void check_clock(const Facts& facts, Report& out) {
    if (!facts.clock_step)
        return;
    const bool forward = *facts.clock_step > Duration::zero();
    out.add({"this host's wall clock was stepped",
             fmt::format("it jumped {} by {} in the last hour", forward ? "forward" : "back",
                         rounded(forward ? *facts.clock_step : -*facts.clock_step)),
             "configure time synchronization (chrony, systemd-timesyncd) to slew the clock; steps "
             "affect "
             "history timestamps, but not membership"});
}

void check_data_loss(const Facts& facts, Report& out) {
    if (!facts.data_losses.empty())
        out.warn(Rank::Disk, "this agent has lost stored data (see `muster doctor`)");
    for (const std::string& loss : facts.data_losses) {
        out.add({"this agent has lost stored data", loss,
                 "check the disk and restore what was lost (see docs/troubleshoot.md); then "
                 "acknowledge the loss by removing " +
                     facts.data_loss_file});
    }
}

void check_disk(const Facts& facts, Report& out) {
    const std::string check = "check the free space and permissions of the data directory";
    if (!facts.store_error.empty()) {
        out.warn(Rank::Disk,
                 facts.store_error + ": retrying; a restart would lose the unsaved state");
        out.add({"this agent cannot save its state", facts.store_error,
                 check + "; until a write succeeds, a restart loses the unsaved state"});
    }
    if (!facts.vote_error.empty()) {
        out.warn(Rank::Disk,
                 facts.vote_error + ": this agent does not vote until a write succeeds");
        out.add(
            {"this agent does not vote", facts.vote_error,
             check +
                 "; it retries a failed write, but needs a restart if it could not open the file"});
    }
    if (facts.vote_write_age >= stalled_vote_write) {
        out.add({"this agent cannot store its votes",
                 "a write to election.state has been stalled for " + rounded(facts.vote_write_age),
                 "check the disk; the agent votes again once the write completes"});
    }
    if (!facts.journal_error.empty()) {
        out.warn(Rank::Disk, facts.journal_error + ": retrying; new history is buffered in memory");
        out.add(
            {"the history cannot be written", facts.journal_error,
             check +
                 "; until a write succeeds, a limited number of changes is buffered in memory"});
    }
    if (facts.journal_lost > 0) {
        out.warn(Rank::Disk, pluralize(facts.journal_lost, "change is", "changes are") +
                                 " missing from the history because writes were slow or failed");
    }
    if (facts.log_dropped > 0) {
        out.warn(Rank::Log, pluralize(facts.log_dropped, "log line was", "log lines were") +
                                " dropped because the log reader was too slow");
    }
    if (facts.recent.journal_lost > 0) {
        out.add({"changes are missing from the history",
                 pluralize(facts.recent.journal_lost, "recent change", "recent changes") +
                     " could not be written",
                 "check whether the disk is slow or full; the member list is not affected"});
    }
    if (facts.recent.log_dropped > 0) {
        out.add({"log lines were dropped",
                 pluralize(facts.recent.log_dropped, "line", "lines") + " dropped recently",
                 "check why the log reader (journald or a pipe) is slow"});
    }
}

}  // namespace

void diagnose(const Facts& facts, Report& out) {
    for (const auto rule : {check_bind_address,
                            check_seeds,
                            check_stalls,
                            check_advertise_address,
                            check_duplicate_address,
                            check_address_family,
                            check_receive_buffer,
                            check_send_errors,
                            check_udp,
                            check_slow_links,
                            check_mtu,
                            check_tcp,
                            check_refutations,
                            check_probe_failures,
                            check_congestion,
                            check_health_score,
                            check_held_out,
                            check_connectivity,
                            check_keys,
                            check_rpc_token,
                            check_name_conflicts,
                            check_missed_events,
                            check_clock,
                            check_data_loss,
                            check_disk,
                            check_reload,
                            check_rings}) {
        rule(facts, out);
    }
}

}  // namespace muster::diagnostics
