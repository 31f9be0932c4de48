#include "agent/features/diagnostics/election_findings.h"

#include <fmt/format.h>

#include "agent/features/events/log_lines.h"
#include "swim/base/lists.h"
#include "swim/base/shell_words.h"

namespace muster::diagnostics {
namespace {

void check_missing_voters(const ElectionFacts& facts, Report& out) {
    if (!facts.reduced_quorum)
        return;
    const ElectionFacts::ReducedQuorum& found = *facts.reduced_quorum;
    const std::size_t reachable = found.voters - found.missing_voters.size();
    // Only a leader can replace a voter.
    const char* const if_gone =
        reachable >= found.needed
            ? "if one is gone permanently, run muster voters replace OLD NEW --forward"
            : "if a majority is gone permanently, see muster voters recover in docs/maintain.md";
    out.add(
        {pluralize(found.missing_voters.size(), "voter is", "voters are") + " unreachable" +
             (reachable == found.needed ? ": one more failure loses the quorum" : ""),
         fmt::format("{} of {} reachable, {} needed; degraded since {}; unreachable: {}", reachable,
                     pluralize(found.voters, "voter", "voters"), found.needed, found.since,
                     join(found.missing_voters)),
         std::string("start each one, or see muster explain NAME if it is running; ") + if_gone});
}

void check_leader(const ElectionFacts& facts, Report& out) {
    if (!facts.no_leader)
        return;
    const ElectionFacts::NoLeader& found = *facts.no_leader;
    if (found.awaiting_earlier_set) {
        out.add({"there is no leader: no voter of the earlier voter set responds",
                 fmt::format("{} (since {})", found.reason, found.since),
                 "start its voters where this host can reach them; if all are lost permanently, "
                 "run muster leader reset on each running spare, and muster force-leave --prune "
                 "NAME for each voter or spare that is down (see \"If no voter survives\" in "
                 "docs/maintain.md)"});
        return;
    }
    if (found.awaiting_bootstrap) {
        out.add({"there is no leader: the voter set is not bootstrapped",
                 fmt::format("{} (since {})", found.reason, found.since),
                 facts.voter_count.configured == 1 && facts.is_alone
                     ? "start a seed, or remove `join` on this host and restart musterd; in a "
                       "cluster with invitations, run muster evict NAME for each host that is gone "
                       "permanently"
                     : "start every voter with `voter = true` and the same `expect` (--voter, "
                       "--expect); they bootstrap once all of them have joined"});
        return;
    }
    if (found.missing_voters.empty()) {
        out.add({"this agent finds no leader",
                 fmt::format("{} (since {})", found.reason, found.since),
                 "see \"There is no leader\" in docs/troubleshoot.md; check that UDP passes "
                 "between this host and the voters, and run muster doctor --all"});
        return;
    }
    if (2 * found.missing_voters.size() < found.voters) {
        out.add({"no leader can be elected: no reachable voter may lead",
                 found.reason + "; unreachable: " + join(found.missing_voters),
                 "start an unreachable voter that has a priority above 0"});
        return;
    }
    out.add({"no leader can be elected: too many voters are unreachable",
             fmt::format("no election possible since {}; {} of {} unreachable: {}", found.since,
                         found.missing_voters.size(), pluralize(found.voters, "voter", "voters"),
                         join(found.missing_voters)),
             "check this host's network, and start them with their data directories; if a majority "
             "is gone permanently, see muster voters recover in docs/maintain.md"});
}

void check_voter_count(const ElectionFacts& facts, Report& out) {
    const ElectionFacts::VoterCount& count = facts.voter_count;
    const std::size_t wanted = std::max(count.target, count.configured);
    if (count.actual == 0 || count.actual >= wanted)
        return;
    const bool is_target = count.target == wanted;
    out.add({"there are fewer voters than configured",
             "the cluster has " + pluralize(count.actual, "voter", "voters") +
                 (is_target ? ", but its target is " : ", but this agent expects ") +
                 std::to_string(wanted),
             std::string("start spares with `voter = true` (--voter), and run muster voters add "
                         "NAME --forward (after a recovery, erase an old voter's votes before it "
                         "starts); or lower ") +
                 (is_target ? "the target with muster voters target N --forward"
                            : "`expect` or shorten `election.voters`, and restart musterd")});
}

void check_stranded_commands(const ElectionFacts& facts, Report& out) {
    for (const ElectionFacts::StrandedCommand& command : facts.stranded_commands) {
        const std::string move =
            facts.is_view_mode
                ? "muster drain on there"
                : "muster leader transfer " + shell_argument(command.standby, "--forward");
        out.add(
            {"the command " + command.name + " is running nowhere",
             fmt::format("it is waiting on {}, but the leader {} does not run it",
                         events::quote_name(command.standby), command.leader),
             fmt::format("start it on {}, or run {}, which also moves the leader's other commands",
                         command.leader, move)});
    }
}

void check_priorities(const ElectionFacts& facts, Report& out) {
    if (!facts.has_priorities)
        return;
    if (facts.without_priority.empty()) {
        if (!facts.has_priority_above_zero) {
            out.add({"there is no leader: every live agent has priority 0",
                     R"(such a host never leads, so hooks with only = "leader" do not run)",
                     "start a host that has a priority above 0, or raise election.priority on a "
                     "live host and restart musterd"});
        }
        return;
    }
    constexpr std::size_t max_named = 10;
    std::vector<std::string> names = facts.without_priority;
    if (names.size() > max_named) {
        names.resize(max_named);
        names.push_back("and " + std::to_string(facts.without_priority.size() - max_named) +
                        " more");
    }
    out.notes.push_back(
        "election.priority has no effect, because these members announce none: " + join(names) +
        " (set it there and restart musterd; if it is set, shorten its tags)");
}

void check_voter_clusters(const ElectionFacts& facts, Report& out) {
    for (const std::string& other : facts.other_clusters) {
        out.add({"the members have more than one voter set", "found " + other,
                 "choose the cluster to keep, and on each voter and spare of the others run muster "
                 "leader reset"});
    }
}

void check_leader_changes(const ElectionFacts& facts, Report& out) {
    if (facts.leader_changes < frequent_leader_changes)
        return;
    out.add({"the leader changes often",
             fmt::format("this agent saw {} new leaders in {}", facts.leader_changes,
                         rounded(leader_change_window)),
             "see muster history for the times; look for stalls, slow disks and packet loss on the "
             "voters with muster doctor --all, or lengthen the lease with muster voters lease 5s "
             "--forward, after which a failover takes over 5 s"});
}

void check_former_name(const ElectionFacts& facts, Report& out) {
    if (facts.former_name.empty())
        return;
    out.add_first(
        {"this agent no longer votes, because its host name has changed",
         "it was the voter " + facts.former_name + ", whose state is kept in election.state.former",
         "set `node` to the old name and restart musterd; to keep the new name, run muster voters "
         "replace OLD NEW --forward; if no voter is left, setting `node` to the new name starts "
         "again without the jobs and kept holds"});
}

void check_timing(const ElectionFacts& facts, Report& out) {
    if (facts.is_lease_short) {
        out.add(
            {"the leader's lease is too short for the round trips between the voters",
             "a renewal takes over half of the lease, which can stop the commands of muster run",
             "run muster voters lease 5s --forward, after which a failover takes over 5 s"});
    }
    if (!facts.unused_timing)
        return;
    const std::string configured = rounded(facts.unused_timing->configured);
    out.add(
        {"the lease of election.timing is not in effect",
         fmt::format("it applies only to a new cluster; this one has a lease of {} instead of {}",
                     rounded(facts.unused_timing->actual), configured),
         "run muster voters lease " + configured + " --forward, or remove the setting"});
}

}  // namespace

void diagnose(const ElectionFacts& facts, Report& out) {
    check_former_name(facts, out);
    check_leader(facts, out);
    check_missing_voters(facts, out);
    check_leader_changes(facts, out);
    check_timing(facts, out);
    check_voter_count(facts, out);
    check_stranded_commands(facts, out);
    check_priorities(facts, out);
    check_voter_clusters(facts, out);
}

}  // namespace muster::diagnostics
