#include "agent/diagnostics/doctor.h"

#include <algorithm>

#include "agent/format/duration.h"
#include "agent/format/escape.h"

namespace muster {

namespace {

using Findings = std::vector<api::Finding>;

// This many recent suspicions of this agent indicate a real problem.
constexpr std::uint64_t often_suspected = 3;
// The network is suspect if a third of at least this many probes failed.
constexpr std::uint64_t enough_probes = 20;
constexpr std::uint64_t part_that_fails = 3;
// Acks from this many members, or from all, show whether the problem is local or remote.
constexpr std::size_t enough_heard = 5;
constexpr std::uint64_t often_stalled = 3;
constexpr std::uint64_t enough_exchanges = 4;
constexpr Duration long_stall = std::chrono::seconds(1);

std::string listed(const std::vector<std::string>& names) {
    std::string text;
    for (const std::string& name : names)
        text += (text.empty() ? "" : ", ") + name;
    return text;
}

std::string rounded(Duration time) {
    return api::to_string(std::chrono::floor<std::chrono::milliseconds>(time));
}

void missing(const FindingFacts& facts, Findings& out) {
    if (!facts.missing_since)
        return;
    out.push_back({"fewer than half of the members that this agent remembers are reachable",
                   *facts.missing_since,
                   "see whether this host is cut off (muster reachability, here and on another); "
                   "members that are gone for good: muster force-leave NAME"});
}

void seeds(const FindingFacts& facts, Findings& out) {
    for (const std::string& seed : facts.unresolved_seeds)
        out.push_back(
            {facts.alone ? "this agent is alone: a seed's name has no address"
                         : "a seed's name has no address",
             seed,
             "see what the name server says on this host (getent hosts NAME), or correct `join`; "
             "it is looked up again, and members that are known stay so"});
    for (const std::string& seed : facts.silent_seeds)
        out.push_back(
            {facts.alone ? "this agent is alone: a seed could not be joined"
                         : "a seed could not be joined: who is behind it is missing here",
             seed,
             "see whether musterd runs there, and whether its port is open both ways, UDP and TCP, "
             "and whether both have the same keyring and label; it is tried again until it "
             "answers"});
    if (facts.looks_for_nobody)
        out.push_back({"this agent is alone, and looks for nobody",
                       "it left its cluster gracefully before, and has no seeds",
                       "muster join ADDRESS, of any member; for next time `join` or "
                       "`rejoin_after_leave` in its configuration"});
    if (!facts.own_seed.empty())
        out.push_back({"this agent is alone: every seed is its own advertised address",
                       facts.own_seed + ", which is no address of this host",
                       "if it is another host's, from a copied configuration: take `advertise` "
                       "out of this one, or give it this host's own address (musterd --advertise "
                       "ADDR[:PORT]); else name another member in `join`"});
}

// Reports when most members that acknowledge probes do so only indirectly or over TCP. A single
// such member is a matter for `muster explain`.
void detours(const FindingFacts& facts, Findings& out) {
    const ProbePaths& paths = facts.paths;
    if (paths.heard < std::min(paths.others, enough_heard))
        return;
    if (paths.streamed > 0 && 2 * paths.streamed > paths.heard) {
        out.push_back({"UDP does not come through, while TCP does",
                       std::to_string(paths.streamed) + " of " +
                           api::count_of(paths.heard, "member", "members") +
                           " answered probes by TCP alone in the last minutes",
                       "open UDP port " + std::to_string(facts.bind.port()) +
                           " both ways in the firewalls of this host and of the others, and see "
                           "whether large packets are dropped (MTU), and whether others reach " +
                           facts.advertise.plain().to_string() +
                           " (behind NAT: musterd --advertise)"});
    } else if (paths.relayed + paths.streamed > 0 &&
               2 * (paths.relayed + paths.streamed) > paths.heard) {
        out.push_back({"packets are lost one way between this agent and others",
                       std::to_string(paths.relayed + paths.streamed) + " of " +
                           api::count_of(paths.heard, "member", "members") +
                           " answered probes by way of others or by TCP alone in the last minutes",
                       "look for asymmetric routes and for rules of firewalls that let only one "
                       "direction of UDP pass"});
    }
}

void streams(const FindingFacts& facts, Findings& out) {
    const Counters& recent = facts.recent;
    if (recent.exchanges < enough_exchanges || 3 * recent.exchanges_failed < 2 * recent.exchanges ||
        recent.probes_failed * part_that_fails >= recent.probes)
        return;
    out.push_back({"TCP does not come through, while UDP does",
                   std::to_string(recent.exchanges_failed) + " of " +
                       api::count_of(recent.exchanges, "exchange", "exchanges") +
                       " of state with other members failed in the last minutes",
                   "open TCP port " + std::to_string(facts.bind.port()) +
                       " both ways in the firewalls of this host and of the others: without it "
                       "what gossip misses stays missed, and a partition does not heal"});
}

void other_family(const FindingFacts& facts, Findings& out) {
    if (facts.beyond.empty())
        return;
    const bool has_ipv4 = facts.bind.is_ipv4();
    out.push_back({std::string("members announce ") + (has_ipv4 ? "IPv6" : "IPv4") +
                       " addresses, and this agent is bound to " + (has_ipv4 ? "IPv4" : "IPv6") +
                       " alone",
                   listed(facts.beyond),
                   std::string("bind this one to both (musterd --bind [::]), or let those announce "
                               "their ") +
                       (has_ipv4 ? "IPv4" : "IPv6") + " address (musterd --advertise)"});
}

void suspected(const FindingFacts& facts, Findings& out) {
    const Counters& recent = facts.recent;
    if (recent.refutations < often_suspected)
        return;
    const bool hears = recent.probes_failed * part_that_fails < recent.probes;
    out.push_back(
        {hears ? "others do not hear this agent, while it hears them"
               : "others do not hear this agent, nor does it hear them",
         api::count_of(recent.refutations, "suspicion", "suspicions") +
             " of this agent refuted in the last minutes; " + std::to_string(recent.probes_failed) +
             " of its own " + api::count_of(recent.probes, "probe", "probes") + " failed",
         "see whether others reach " + facts.advertise.plain().to_string() +
             " by UDP (musterd --advertise), what is lost on the way there, and whether this host "
             "is short of CPU"});
}

void silence(const FindingFacts& facts, Findings& out) {
    const Counters& recent = facts.recent;
    if (recent.probes < enough_probes || recent.probes_failed * part_that_fails < recent.probes ||
        recent.refutations >= often_suspected)
        return;
    out.push_back({"many probes of this agent fail",
                   std::to_string(recent.probes_failed) + " of " +
                       api::count_of(recent.probes, "probe", "probes") +
                       " failed in the last minutes",
                   "look at the network of this host: packets are lost on the way to many members, "
                   "or many of them have gone at once"});
}

void own_stalls(const FindingFacts& facts, Findings& out) {
    if (facts.recent.stalls < often_stalled && facts.worst_lag < long_stall)
        return;
    out.push_back({"this agent does not run when it should",
                   api::count_of(facts.recent.stalls, "stall", "stalls") +
                       " in the last minutes; its latest turn came " + rounded(facts.worst_lag) +
                       " late",
                   "give musterd its CPU: look at the load of this host, at limits on the service "
                   "(CPUQuota), at swapping, and at pauses of a virtual machine"});
}

void own_health(const FindingFacts& facts, Findings& out) {
    if (facts.health == 0)
        return;
    out.push_back(
        {"this agent's health score is " + std::to_string(facts.health) + " (0 is healthy)",
         "it hears less from the others than it should, and accuses more slowly",
         "it falls by itself when probes are answered again; if it stays, look at the "
         "load and the network of this host"});
}

void keys(const FindingFacts& facts, Findings& out) {
    for (const FindingFacts::Sender& sender : facts.undeciphered)
        out.push_back(
            {"packets from " + sender.who + " cannot be decrypted",
             api::count_of(sender.packets, "packet", "packets") + " that none of our keys opens",
             "compare the keys of both (muster keys status, and the keyring files): its "
             "key is not in this agent's keyring"});
}

void address(const FindingFacts& facts, Findings& out) {
    if (facts.advertise_warning.empty())
        return;
    out.push_back({"the address that this agent advertises may not be reachable for others",
                   facts.advertise_warning,
                   "say which address others can reach: musterd --advertise ADDR[:PORT]"});
}

void same_address(const FindingFacts& facts, Findings& out) {
    for (const std::string& name : facts.same_address)
        out.push_back({name + " and this agent announce the same address",
                       facts.advertise.plain().to_string(),
                       "let each announce its own: take `advertise` out of the configuration that "
                       "was copied, or correct it (musterd --advertise ADDR[:PORT])"});
}

void weakened(const FindingFacts& facts, Findings& out) {
    if (!facts.weakened)
        return;
    const FindingFacts::Weakened& found = *facts.weakened;
    const std::size_t there = found.voters - found.missing.size();
    out.push_back({there == found.needed ? "a voter is missing: if one more is lost nobody can lead"
                                         : "a voter is missing",
                   std::to_string(there) + " of " + api::count_of(found.voters, "voter", "voters") +
                       " reachable since " + found.since + ", " + std::to_string(found.needed) +
                       " are needed; not: " + listed(found.missing),
                   "bring it back with its data directory; if it is gone for good, give its place "
                   "to another: muster voters replace NAME NEW"});
}

void leaderless(const FindingFacts& facts, Findings& out) {
    if (!facts.leaderless)
        return;
    const FindingFacts::Leaderless& found = *facts.leaderless;
    if (found.missing.empty()) {
        out.push_back({"there is no leader: the cluster of voters is not founded",
                       found.reason + ", since " + found.since,
                       "start musterd on all that are to vote, with --voter and the same --expect: "
                       "they found it when all of them are there"});
        return;
    }
    out.push_back({"nobody can lead: no majority of the voters is reachable",
                   std::to_string(found.missing.size()) + " of " +
                       api::count_of(found.voters, "voter", "voters") + " missing since " +
                       found.since + ": " + listed(found.missing),
                   "bring them back with their data directories, which are their votes; if they "
                   "are gone for good, see \"Lost majority\" in docs/operations.md"});
}

void clusters(const FindingFacts& facts, Findings& out) {
    for (const std::string& other : facts.other_clusters)
        out.push_back({"there is more than one cluster of voters among the members",
                       "besides that of this agent: " + other,
                       "decide which one is to stay; on the voters of the other: muster leader "
                       "reset"});
}

void names(const FindingFacts& facts, Findings& out) {
    for (const FindingFacts::Claim& claim : facts.claims)
        out.push_back({claim.own ? "another host has the name of this agent, " + claim.name
                                 : "two hosts have the name " + claim.name,
                       claim.ours + " and " + claim.other + " claimed it in the last minutes",
                       claim.own ? "give one of the two another name (musterd --node NAME)"
                                 : "if the host has moved, or was replaced: wait, the new one has "
                                   "the name some two minutes after the old one has failed; if "
                                   "there are two: give one another name (musterd --node NAME)"});
}

void missed_events(const FindingFacts& facts, Findings& out) {
    if (facts.recent.missed_events == 0)
        return;
    out.push_back({"this agent has missed user events",
                   api::count_of(facts.recent.missed_events, "event", "events") +
                       " came in the last minutes after more others than are remembered",
                   "fire fewer and smaller ones, wherever that is: gossip carries only so many, "
                   "and a serf refuses none"});
}

void clock(const FindingFacts& facts, Findings& out) {
    if (!facts.clock_step)
        return;
    const bool forward = *facts.clock_step > Duration::zero();
    out.push_back(
        {"the wall clock of this host was stepped",
         std::string("by ") + rounded(forward ? *facts.clock_step : -*facts.clock_step) +
             (forward ? " forward" : " back") + " in the last hour",
         "let the clock be slewed (chrony, systemd-timesyncd): membership does not depend "
         "on it, the times in the history do"});
}

void disk(const FindingFacts& facts, Findings& out) {
    if (!facts.store_trouble.empty())
        out.push_back({"this agent cannot keep its state", facts.store_trouble,
                       "make room on the disk, or see to the rights of its data directory: until "
                       "then a restart forgets what is new"});
    if (!facts.vote_trouble.empty())
        out.push_back(
            {"this agent does not vote", facts.vote_trouble,
             "make room on the disk, or see to the rights of its data directory, and then "
             "restart musterd: until then one more lost voter may leave the cluster "
             "without a leader"});
    if (!facts.journal_trouble.empty())
        out.push_back({"the history cannot be written", facts.journal_trouble,
                       "make room on the disk, or see to the rights of its data directory: until "
                       "then the history waits in memory"});
    if (facts.recent.journal_lost > 0)
        out.push_back({"changes are missing in the history",
                       api::count_of(facts.recent.journal_lost, "change", "changes") +
                           " not written in the last minutes",
                       "see why the disk is slow; the members themselves are right"});
    if (facts.recent.log_dropped > 0)
        out.push_back({"log lines are dropped",
                       api::count_of(facts.recent.log_dropped, "line", "lines") +
                           " dropped in the last minutes",
                       "see why whoever reads the log (journald, a pipe) is too slow"});
}

void hooks_in_trouble(const FindingFacts& facts, Findings& out) {
    for (const hooks::HookStatus& hook : facts.hooks) {
        if (hook.breaker != hooks::Breaker::State::Closed)
            out.push_back({"hook " + hook.name + " is stopped, since it keeps failing",
                           hook.last_why + "; " +
                               api::count_of(hook.waiting, "event waits", "events wait") +
                               " for it",
                           "mend its program (muster hooks test " + hook.name +
                               " shows what it says); nothing that waits is lost"});
        if (hook.dead > 0)
            out.push_back({"events of hook " + hook.name + " are set aside",
                           api::count_of(hook.dead, "event", "events") +
                               ", each after its last try" +
                               (hook.last_why.empty() ? "" : "; lately: " + hook.last_why),
                           "muster hooks list --dead " + hook.name +
                               " shows them; when it is mended, muster hooks replay " + hook.name +
                               " --all"});
        if (hook.untold > 0)
            out.push_back({"hook " + hook.name + " is too slow for its events",
                           api::count_of(hook.untold, "event", "events") +
                               " not kept, since its queue was full: it is told so when there is "
                               "room",
                           "make it faster, give it more concurrency, or a larger queue"});
    }
}

}  // namespace

Findings findings(const FindingFacts& facts) {
    Findings out;
    for (const auto rule : {seeds,   own_stalls,    address,    same_address, other_family,
                            detours, streams,       suspected,  silence,      own_health,
                            missing, keys,          leaderless, weakened,     clusters,
                            names,   missed_events, clock,      disk,         hooks_in_trouble})
        rule(facts, out);
    return out;
}

}  // namespace muster
