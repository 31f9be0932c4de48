#include "agent/diagnostics/doctor.h"

#include <algorithm>
#include <map>
#include <utility>

#include "agent/format/duration.h"
#include "agent/format/escape.h"

namespace muster::diagnostics {

namespace {

// The order of the warnings in `muster info`, which differs from that of the findings.
enum class Rank : std::uint8_t { Address, Keys, Health, Partition, Disk, Hooks, Log };

struct Report {
    void add(api::Finding finding) { findings.push_back(std::move(finding)); }
    void warn(Rank rank, std::string text) { warnings.emplace(rank, std::move(text)); }

    std::vector<api::Finding> findings;
    std::multimap<Rank, std::string> warnings;  // equal ranks keep their order
};

// This many recent suspicions of this agent indicate a real problem.
constexpr std::uint64_t min_refutations = 3;
// The network is suspect if a third of at least this many probes failed.
constexpr std::uint64_t min_probes = 20;
constexpr std::uint64_t probe_failure_divisor = 3;
// Acks from this many members, or from all, show whether the problem is local or remote.
constexpr std::size_t min_responders = 5;
constexpr std::uint64_t min_stalls = 3;
constexpr std::uint64_t min_push_pulls = 4;
constexpr Duration long_stall = std::chrono::seconds(1);

std::string join_names(const std::vector<std::string>& items) {
    std::string text;
    for (const std::string& name : items)
        text += (text.empty() ? "" : ", ") + name;
    return text;
}

std::string rounded(Duration time) {
    return format::duration_to_string(std::chrono::floor<std::chrono::milliseconds>(time));
}

void check_missing_members(const Facts& facts, Report& out) {
    if (!facts.missing_since)
        return;
    out.warn(Rank::Partition, *facts.missing_since);
    out.add({"fewer than half of the members that this agent remembers are reachable",
             *facts.missing_since,
             "see whether this host is cut off (muster reachability, here and on another); "
             "members that are gone for good: muster force-leave NAME"});
}

void check_seeds(const Facts& facts, Report& out) {
    for (const std::string& seed : facts.unresolved_seeds)
        out.add(
            {facts.alone ? "this agent is alone: a seed's name has no address"
                         : "a seed's name has no address",
             seed,
             "see what the name server says on this host (getent hosts NAME), or correct `join`; "
             "it is looked up again, and members that are known stay so"});
    for (const std::string& seed : facts.unreachable_seeds)
        out.add(
            {facts.alone ? "this agent is alone: a seed could not be joined"
                         : "a seed could not be joined: who is behind it is missing here",
             seed,
             "see whether musterd runs there, and whether its port is open both ways, UDP and TCP, "
             "and whether both have the same keyring and label; it is tried again until it "
             "answers"});
    if (facts.left_without_seeds)
        out.add({"this agent is alone, and looks for nobody",
                 "it left its cluster gracefully before, and has no seeds",
                 "muster join ADDRESS, of any member; for next time `join` or "
                 "`rejoin_after_leave` in its configuration"});
    if (!facts.own_seed.empty())
        out.add({"this agent is alone: every seed is its own advertised address",
                 facts.own_seed + ", which is no address of this host",
                 "if it is another host's, from a copied configuration: take `advertise` "
                 "out of this one, or give it this host's own address (musterd --advertise "
                 "ADDR[:PORT]); else name another member in `join`"});
}

// Reports when most members that acknowledge probes do so only indirectly or over TCP. A single
// such member is a matter for `muster explain`.
void check_udp(const Facts& facts, Report& out) {
    const ProbePaths& paths = facts.paths;
    if (paths.responded < std::min(paths.others, min_responders))
        return;
    if (paths.streamed > 0 && 2 * paths.streamed > paths.responded) {
        out.add({"UDP does not come through, while TCP does",
                 std::to_string(paths.streamed) + " of " +
                     format::pluralize(paths.responded, "member", "members") +
                     " answered probes by TCP alone in the last minutes",
                 "open UDP port " + std::to_string(facts.bind.port()) +
                     " both ways in the firewalls of this host and of the others, and see "
                     "whether large packets are dropped (MTU), and whether others reach " +
                     facts.advertise.plain().to_string() + " (behind NAT: musterd --advertise)"});
    } else if (paths.relayed + paths.streamed > 0 &&
               2 * (paths.relayed + paths.streamed) > paths.responded) {
        out.add({"packets are lost one way between this agent and others",
                 std::to_string(paths.relayed + paths.streamed) + " of " +
                     format::pluralize(paths.responded, "member", "members") +
                     " answered probes by way of others or by TCP alone in the last minutes",
                 "look for asymmetric routes and for rules of firewalls that let only one "
                 "direction of UDP pass"});
    }
}

void check_tcp(const Facts& facts, Report& out) {
    const HealthCounters& recent = facts.recent;
    if (recent.push_pulls < min_push_pulls ||
        3 * recent.push_pulls_failed < 2 * recent.push_pulls ||
        recent.probes_failed * probe_failure_divisor >= recent.probes)
        return;
    out.add({"TCP does not come through, while UDP does",
             std::to_string(recent.push_pulls_failed) + " of " +
                 format::pluralize(recent.push_pulls, "exchange", "exchanges") +
                 " of state with other members failed in the last minutes",
             "open TCP port " + std::to_string(facts.bind.port()) +
                 " both ways in the firewalls of this host and of the others: without it "
                 "what gossip misses stays missed, and a partition does not heal"});
}

void check_address_family(const Facts& facts, Report& out) {
    if (facts.other_family_members.empty())
        return;
    const bool has_ipv4 = facts.bind.is_ipv4();
    out.add({std::string("members announce ") + (has_ipv4 ? "IPv6" : "IPv4") +
                 " addresses, and this agent is bound to " + (has_ipv4 ? "IPv4" : "IPv6") +
                 " alone",
             join_names(facts.other_family_members),
             std::string("bind this one to both (musterd --bind [::]), or let those announce "
                         "their ") +
                 (has_ipv4 ? "IPv4" : "IPv6") + " address (musterd --advertise)"});
}

void check_refutations(const Facts& facts, Report& out) {
    const HealthCounters& recent = facts.recent;
    if (recent.refutations < min_refutations)
        return;
    const bool receives_acks = recent.probes_failed * probe_failure_divisor < recent.probes;
    out.add(
        {receives_acks ? "others do not hear this agent, while it hears them"
                       : "others do not hear this agent, nor does it hear them",
         format::pluralize(recent.refutations, "suspicion", "suspicions") +
             " of this agent refuted in the last minutes; " + std::to_string(recent.probes_failed) +
             " of its own " + format::pluralize(recent.probes, "probe", "probes") + " failed",
         "see whether others reach " + facts.advertise.plain().to_string() +
             " by UDP (musterd --advertise), what is lost on the way there, and whether this host "
             "is short of CPU"});
}

void check_probe_failures(const Facts& facts, Report& out) {
    const HealthCounters& recent = facts.recent;
    if (recent.probes < min_probes ||
        recent.probes_failed * probe_failure_divisor < recent.probes ||
        recent.refutations >= min_refutations)
        return;
    out.add({"many probes of this agent fail",
             std::to_string(recent.probes_failed) + " of " +
                 format::pluralize(recent.probes, "probe", "probes") +
                 " failed in the last minutes",
             "look at the network of this host: packets are lost on the way to many members, "
             "or many of them have gone at once"});
}

void check_stalls(const Facts& facts, Report& out) {
    if (facts.recent.stalls < min_stalls && facts.worst_lag < long_stall)
        return;
    out.add({"this agent does not run when it should",
             format::pluralize(facts.recent.stalls, "stall", "stalls") +
                 " in the last minutes; its latest turn came " + rounded(facts.worst_lag) + " late",
             "give musterd its CPU: look at the load of this host, at limits on the service "
             "(CPUQuota), at swapping, and at pauses of a virtual machine"});
}

void check_health_score(const Facts& facts, Report& out) {
    if (facts.health == 0)
        return;
    out.warn(Rank::Health,
             "this agent's health score is " + std::to_string(facts.health) +
                 " (0 is healthy): it hears less from the others than it should, or is short "
                 "of CPU");
    out.add({"this agent's health score is " + std::to_string(facts.health) + " (0 is healthy)",
             "it hears less from the others than it should, and accuses more slowly",
             "it falls by itself when probes are answered again; if it stays, look at the "
             "load and the network of this host"});
}

void check_keys(const Facts& facts, Report& out) {
    for (const RecentSender& sender : facts.decrypt_failures) {
        if (sender.is_member)
            out.warn(Rank::Keys, std::to_string(sender.packets) +
                                     (sender.packets == 1 ? " packet from " : " packets from ") +
                                     sender.description +
                                     " could not be decrypted: is its key current?");
        out.add({"packets from " + sender.description + " cannot be decrypted",
                 format::pluralize(sender.packets, "packet", "packets") +
                     " that none of our keys opens",
                 "compare the keys of both (muster keys status, and the keyring files): its "
                 "key is not in this agent's keyring"});
    }
    for (const std::string& warning : facts.key_warnings)
        out.warn(Rank::Keys, warning);
}

void check_advertise_address(const Facts& facts, Report& out) {
    if (facts.advertise_warning.empty())
        return;
    out.warn(Rank::Address, facts.advertise_warning);
    out.add({"the address that this agent advertises may not be reachable for others",
             facts.advertise_warning,
             "say which address others can reach: musterd --advertise ADDR[:PORT]"});
}

void check_duplicate_address(const Facts& facts, Report& out) {
    for (const std::string& name : facts.members_at_own_address)
        out.add({name + " and this agent announce the same address",
                 facts.advertise.plain().to_string(),
                 "let each announce its own: take `advertise` out of the configuration that "
                 "was copied, or correct it (musterd --advertise ADDR[:PORT])"});
}

void check_missing_voters(const Facts& facts, Report& out) {
    if (!facts.reduced_quorum)
        return;
    const Facts::ReducedQuorum& found = *facts.reduced_quorum;
    const std::size_t reachable = found.voters - found.missing_voters.size();
    out.add({reachable == found.needed ? "a voter is missing: if one more is lost nobody can lead"
                                       : "a voter is missing",
             std::to_string(reachable) + " of " +
                 format::pluralize(found.voters, "voter", "voters") + " reachable since " +
                 found.since + ", " + std::to_string(found.needed) +
                 " are needed; not: " + join_names(found.missing_voters),
             "bring it back with its data directory; if it is gone for good, give its place "
             "to another: muster voters replace NAME NEW"});
}

void check_leader(const Facts& facts, Report& out) {
    if (!facts.no_leader)
        return;
    const Facts::NoLeader& found = *facts.no_leader;
    if (found.missing_voters.empty()) {
        out.add({"there is no leader: the cluster of voters is not founded",
                 found.reason + ", since " + found.since,
                 "start musterd on all that are to vote, with --voter and the same --expect: "
                 "they found it when all of them are there"});
        return;
    }
    out.add({"nobody can lead: no majority of the voters is reachable",
             std::to_string(found.missing_voters.size()) + " of " +
                 format::pluralize(found.voters, "voter", "voters") + " missing since " +
                 found.since + ": " + join_names(found.missing_voters),
             "bring them back with their data directories, which are their votes; if they "
             "are gone for good, see \"Lost majority\" in docs/operations.md"});
}

void check_voter_clusters(const Facts& facts, Report& out) {
    for (const std::string& other : facts.other_clusters)
        out.add({"there is more than one cluster of voters among the members",
                 "besides that of this agent: " + other,
                 "decide which one is to stay; on the voters of the other: muster leader "
                 "reset"});
}

void check_name_conflicts(const Facts& facts, Report& out) {
    for (const Facts::Conflict& conflict : facts.conflicts)
        out.add({conflict.own ? "another host has the name of this agent, " + conflict.name
                              : "two hosts have the name " + conflict.name,
                 conflict.ours + " and " + conflict.other + " claimed it in the last minutes",
                 conflict.own ? "give one of the two another name (musterd --node NAME)"
                              : "if the host has moved, or was replaced: wait, the new one has "
                                "the name some two minutes after the old one has failed; if "
                                "there are two: give one another name (musterd --node NAME)"});
}

void check_missed_events(const Facts& facts, Report& out) {
    if (facts.recent.missed_events == 0)
        return;
    out.add({"this agent has missed user events",
             format::pluralize(facts.recent.missed_events, "event", "events") +
                 " came in the last minutes after more others than are remembered",
             "fire fewer and smaller ones, wherever that is: gossip carries only so many, "
             "and a serf refuses none"});
}

void check_clock(const Facts& facts, Report& out) {
    if (!facts.clock_step)
        return;
    const bool forward = *facts.clock_step > Duration::zero();
    out.add({"the wall clock of this host was stepped",
             std::string("by ") + rounded(forward ? *facts.clock_step : -*facts.clock_step) +
                 (forward ? " forward" : " back") + " in the last hour",
             "let the clock be slewed (chrony, systemd-timesyncd): membership does not depend "
             "on it, the times in the history do"});
}

void check_disk(const Facts& facts, Report& out) {
    if (!facts.store_error.empty()) {
        out.warn(
            Rank::Disk,
            facts.store_error +
                ": what this agent learns now would not survive its restart; it is tried again");
        out.add({"this agent cannot keep its state", facts.store_error,
                 "make room on the disk, or see to the rights of its data directory: until "
                 "then a restart forgets what is new"});
    }
    if (!facts.vote_error.empty()) {
        out.warn(Rank::Disk, facts.vote_error + ": this agent does not vote until it is restarted");
        out.add({"this agent does not vote", facts.vote_error,
                 "make room on the disk, or see to the rights of its data directory, and then "
                 "restart musterd: until then one more lost voter may leave the cluster "
                 "without a leader"});
    }
    if (!facts.journal_error.empty()) {
        out.warn(Rank::Disk,
                 facts.journal_error +
                     ": the history is kept in memory until it can be written; it is tried again");
        out.add({"the history cannot be written", facts.journal_error,
                 "make room on the disk, or see to the rights of its data directory: until "
                 "then the history waits in memory"});
    }
    if (facts.journal_lost > 0)
        out.warn(Rank::Disk,
                 std::to_string(facts.journal_lost) +
                     " changes are missing in the history, because it was written too slowly");
    if (facts.log_dropped > 0)
        out.warn(Rank::Log,
                 std::to_string(facts.log_dropped) +
                     " log lines were dropped, because whoever reads stderr was too slow");
    if (facts.recent.journal_lost > 0)
        out.add({"changes are missing in the history",
                 format::pluralize(facts.recent.journal_lost, "change", "changes") +
                     " not written in the last minutes",
                 "see why the disk is slow; the members themselves are right"});
    if (facts.recent.log_dropped > 0)
        out.add({"log lines are dropped",
                 format::pluralize(facts.recent.log_dropped, "line", "lines") +
                     " dropped in the last minutes",
                 "see why whoever reads the log (journald, a pipe) is too slow"});
}

void check_hooks(const Facts& facts, Report& out) {
    for (const hooks::HookStatus& hook : facts.hooks) {
        if (hook.breaker != hooks::CircuitBreaker::State::Closed) {
            out.warn(Rank::Hooks,
                     "hook " + hook.name + " keeps failing (" + hook.last_why +
                         "): it is stopped, and what waits for it is kept (see `muster hooks "
                         "status`)");
            out.add({"hook " + hook.name + " is stopped, since it keeps failing",
                     hook.last_why + "; " +
                         format::pluralize(hook.waiting, "event waits", "events wait") + " for it",
                     "mend its program (muster hooks test " + hook.name +
                         " shows what it says); nothing that waits is lost"});
        }
        if (hook.dead > 0) {
            out.warn(Rank::Hooks, std::to_string(hook.dead) + " events of hook " + hook.name +
                                      " are set aside (see `muster hooks list --dead`)");
            out.add({"events of hook " + hook.name + " are set aside",
                     format::pluralize(hook.dead, "event", "events") + ", each after its last try" +
                         (hook.last_why.empty() ? "" : "; lately: " + hook.last_why),
                     "muster hooks list --dead " + hook.name +
                         " shows them; when it is mended, muster hooks replay " + hook.name +
                         " --all"});
        }
        if (hook.unreported > 0)
            out.add({"hook " + hook.name + " is too slow for its events",
                     format::pluralize(hook.unreported, "event", "events") +
                         " not kept, since its queue was full: it is told so when there is "
                         "room",
                     "make it faster, give it more concurrency, or a larger queue"});
    }
}

Report apply_rules(const Facts& facts) {
    Report out;
    for (const auto rule : {check_seeds,
                            check_stalls,
                            check_advertise_address,
                            check_duplicate_address,
                            check_address_family,
                            check_udp,
                            check_tcp,
                            check_refutations,
                            check_probe_failures,
                            check_health_score,
                            check_missing_members,
                            check_keys,
                            check_leader,
                            check_missing_voters,
                            check_voter_clusters,
                            check_name_conflicts,
                            check_missed_events,
                            check_clock,
                            check_disk,
                            check_hooks})
        rule(facts, out);
    return out;
}

}  // namespace

std::vector<api::Finding> diagnose(const Facts& facts) {
    return apply_rules(facts).findings;
}

std::vector<std::string> warnings(const Facts& facts) {
    Report report = apply_rules(facts);
    std::vector<std::string> all;
    for (auto& [rank, text] : report.warnings)
        all.push_back(std::move(text));
    return all;
}

}  // namespace muster::diagnostics
