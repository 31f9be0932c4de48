#include "cli/commands/leader.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/frontends/api/protocol/leader.h"
#include "agent/frontends/api/protocol/session.h"
#include "cli/commands/members.h"
#include "cli/member_option.h"
#include "cli/table.h"

namespace muster::cli {

namespace {

using api::json_field;
using format::printable;

std::string voter_reachability_line(const api::LeaderReply& reply) {
    if (reply.voters.empty())
        return "";
    std::vector<Bytes> reachable;
    std::vector<Bytes> unreachable;
    for (const api::LeaderReply::Voter& voter : reply.voters)
        (voter.reachable ? reachable : unreachable).push_back(voter.name);
    return fmt::format("  voters   {} reachable{} ({} needed)\n",
                       reachable.empty() ? "none" : name_list(reachable),
                       unreachable.empty() ? "" : "; " + name_list(unreachable) + " unreachable",
                       reply.needed);
}

std::string current_leader_text(const api::LeaderReply& reply) {
    if (!reply.leader) {
        return fmt::format("no leader: {}\n{}", printable(reply.reason),
                           voter_reachability_line(reply));
    }
    std::string text =
        printable(*reply.leader) + " is the leader" + (reply.self ? " (this host)\n" : "\n");
    if (!reply.address.empty())
        text += "  address  " + printable(reply.address) + "\n";
    if (!reply.fenced) {
        return text + "  mode     " + printable(reply.mode.text) +
               ", not fenced\n"
               "Each agent picks this leader from the members that it sees, so a split network\n"
               "has one on each side. For an exclusive leader, set `voter = true` and\n"
               "`expect = 3` in the configuration of three hosts, and restart their agents.\n";
    }
    text += "  mode     quorum, term " + std::to_string(reply.term.value_or(0)) + "\n";
    text += reply.self ? "  lease    " + std::to_string(reply.lease_ms) + " ms left\n"
                       : "  contact  " + std::to_string(reply.age_ms) + " ms ago\n";
    text += voter_reachability_line(reply);
    return reply.cluster.empty() ? text
                                 : fmt::format("{}  cluster  {}\n", text, printable(reply.cluster));
}

struct LeaderShow final : MusterdCommand {
    static constexpr char events[] =
        "leader-acquired,leader-lost,new-leader,quorum-lost,quorum-regained,member-join,"
        "member-leave,member-failed,member-update";
    // A lease can expire without an event, so waiting also polls.
    static constexpr auto poll_interval = std::chrono::milliseconds(500);

    bool am_i = false;
    bool wait = false;
    bool unfenced = false;
    std::optional<Duration> timeout;

    void declare(FlagSet& flags) override {
        flags.toggle("--am-i", am_i, "check whether this host is the leader");
        flags.toggle("--wait", wait, "wait for a leader; with --am-i, until this host is leader");
        flags.option("--timeout", "DURATION", timeout, "limit --wait (default: no limit)")
            .needs("--wait");
        flags.toggle("--unfenced", unfenced,
                     "with --am-i, allow clusters without voters (two leaders are possible)");
    }

    ExitStatus run_with(const Context& context, Client& client) override {
        const Clock::time_point deadline =
            timeout ? Clock::now() + std::chrono::ceil<Clock::duration>(*timeout)
                    : Clock::time_point::max();
        warn_if_looking_for_cluster(context, client);
        // Subscribe before the first request, so that no change is missed in between.
        if (wait) {
            if (const auto stream = client.subscribe(commands::stream, {events}); !stream)
                return context.fail(stream.error());
        }
        for (;;) {
            const Result<api::LeaderReply> reply = client.call(commands::leader);
            if (!reply)
                return context.fail(reply.error());
            if (am_i && reply->self && !reply->fenced && !unfenced) {
                return context.fail(
                    "this host is the leader only in its own view, so another host may be too: "
                    "configure voters (`voter` and `expect`, or musterd --voter --expect N), or "
                    "accept the risk with "
                    "--unfenced");
            }
            const bool yes = am_i ? reply->self : reply->leader.has_value();
            if (yes || !wait)
                return context.show(reply, to_text, [&](const auto&) { return yes; });
            if (Clock::now() >= deadline) {
                context.show(reply, to_text);
                return ExitStatus::NotReached;
            }
            const auto record =
                client.next_record(std::min(deadline, Clock::now() + poll_interval));
            if (!record)
                return context.fail(record.error());
        }
    }

    static std::string to_text(const api::LeaderReply& reply) {
        std::string text = current_leader_text(reply);
        for (const api::LeaderReply::Conflict& other : reply.conflict) {
            text += "conflict with another voter set: cluster " + printable(other.cluster);
            if (!other.leader.empty())
                text += fmt::format(", leader {}, term {}", printable(other.leader), other.term);
            text += " (run `muster leader reset` on each voter and spare of one set)\n";
        }
        return text;
    }
};

// Returns the outcome of the request on `member`.
template <class Request>
Result<api::Outcome<api::ElectionReply>> exchange_with(
    const Context& context, const Bytes& member, const commands::ElectionCommand<Request>& command,
    const Request& request) {
    const auto all = forward(
        context, api::ForwardRequest::of({member}, command, request, remote_change_timeout));
    if (!all)
        return all.error();
    const api::ForwardedReply& answer = all->replies.front();
    if (!answer.answered)
        return Error{error_text(answer)};
    const auto reply = api::decode<api::ElectionReply>(answer.reply.value, "reply");
    return api::Outcome<api::ElectionReply>{
        answer.error.empty() ? std::nullopt : std::optional(Error{error_text(answer)}),
        reply ? *reply : api::ElectionReply()};
}

// The flag of the changes that only the leader can make. Forwarding is not the default, because
// scripts run these commands on every host and rely on the exit code "no" of the others.
struct ForwardFlag {
    bool is_set = false;

    void declare(FlagSet& flags) {
        flags.toggle("--forward", is_set,
                     "if another host leads, ask it instead of exiting with code 4");
    }
};

// Sends the request, and returns `on_success(member, reply)`, where the member is the one that has
// performed it. A request that does not reach the leader has the exit code "no".
template <class Request, class OnSuccess>
ExitStatus change_election(const Context& context, ForwardFlag forwards,
                           const commands::ElectionCommand<Request>& command,
                           const std::type_identity_t<Request>& request, OnSuccess on_success) {
    Result<Client> client = context.connect_to_musterd();
    if (!client)
        return context.fail(client.error());
    MemberOption member;
    auto outcome = client->exchange(command, request);
    if (outcome && outcome->error && outcome->reply.not_leader) {
        if (const auto status = client->call(commands::leader);
            status && status->fenced && status->leader) {
            if (!forwards.is_set) {
                context.warn(outcome->error->text + ", or add --forward");
                return ExitStatus::No;
            }
            member.name = *status->leader;
            outcome = exchange_with(context, member.name, command, request);
            if (!outcome) {
                context.warn("cannot forward this to the leader: " + outcome.error().text);
                return ExitStatus::No;
            }
        }
    }
    if (!outcome)
        return context.fail(outcome.error());
    if (!outcome->error)
        return on_success(member, outcome->reply);
    context.warn(outcome->error->text);
    return outcome->reply.not_leader ? ExitStatus::No : ExitStatus::Error;
}

ExitStatus show_ended_term(const Context& context, const std::string& action, std::uint64_t term) {
    if (!context.json())
        return context.print(fmt::format("{}; term {} has ended\n", action, term));
    return context.print(api::json_object([&](auto& json) { json_field(json, "term", term); }));
}

struct LeaderResign final : Command {
    api::ResignRequest request;
    ForwardFlag forwards;

    void declare(FlagSet& flags) override {
        flags.option("--hold-off", "DURATION", request.hold_off,
                     "start no election for this long (default: a few election timeouts)");
        forwards.declare(flags);
    }
    ExitStatus run(const Context& context) override {
        const auto show = [&](const MemberOption& leader, const api::ElectionReply& reply) {
            return show_ended_term(context, leader.host() + " resigned as leader", reply.term);
        };
        return change_election(context, forwards, commands::leader_resign, request, show);
    }
};

// Returns the leader of a term after `term`, or nullopt if the agent does not learn of one soon.
std::optional<Bytes> wait_for_successor(const Context& context, std::uint64_t term) {
    const Clock::time_point deadline = Clock::now() + std::chrono::seconds(3);
    Result<Client> client = context.connect();
    while (client && Clock::now() < deadline) {
        const Result<api::LeaderReply> status = client->call(commands::leader);
        if (!status)
            break;
        if (status->leader && status->term > term)
            return status->leader;
        wait_for_input(-1, Clock::now() + std::chrono::milliseconds(20));
    }
    return std::nullopt;
}

struct LeaderTransfer final : Command {
    Bytes voter;
    ForwardFlag forwards;

    void declare(FlagSet& flags) override {
        flags.argument("MEMBER", voter, "the voter that should become leader").required();
        forwards.declare(flags);
    }
    ExitStatus run(const Context& context) override {
        const auto show = [&](const MemberOption&, const api::ElectionReply& reply) {
            return show_ended_term(context, context.json() ? "" : outcome_text(context, reply.term),
                                   reply.term);
        };
        return change_election(context, forwards, commands::leader_transfer, {voter}, show);
    }

    // The reply says only that the term has ended. Any voter can win the election that follows.
    std::string outcome_text(const Context& context, std::uint64_t term) const {
        const std::optional<Bytes> winner = wait_for_successor(context, term);
        if (winner == voter)
            return "handed over to " + printable(voter);
        return fmt::format(
            "asked {} to take over, but {}", printable(voter),
            winner ? printable(*winner) + " won the election" : "no new leader is known yet");
    }
};

struct LeaderCheckToken final : Command {
    std::uint64_t token = 0;

    void declare(FlagSet& flags) override {
        flags.argument("TERM", token, "the fencing token, as in $MUSTER_TERM").required();
    }

    ExitStatus run(const Context& context) override {
        const auto reply = context.request(commands::leader_check_token, {token});
        if (!reply)
            return context.fail(reply.error());
        const ExitStatus status = reply->verdict == api::Verdict::Newest ? ExitStatus::Done
                                  : reply->verdict == api::Verdict::Old  ? ExitStatus::No
                                                                         : ExitStatus::NotReached;
        if (!context.json())
            return context.print("token " + std::to_string(token) + verdict_text(*reply), status);
        const auto write = [&](format::Encoder& json) {
            json.key("newest");
            reply->verdict == api::Verdict::Unknown
                ? json.nil()
                : json.boolean(reply->verdict == api::Verdict::Newest);
            json_field(json, "term", reply->term, api::Field::JsonNullIfEmpty);
        };
        return context.print(api::json_object(write), status);
    }

    std::string verdict_text(const api::ElectionReply& reply) const {
        if (reply.verdict == api::Verdict::Newest)
            return " is the newest\n";
        if (reply.verdict == api::Verdict::Old)
            return " is stale\n";
        if (token > reply.term && reply.term != 0)
            return " is higher than the newest known term, " + std::to_string(reply.term) + "\n";
        return " cannot be checked: no leader confirmed it\n";
    }
};

struct LeaderReset final : Command {
    bool force = false;

    void declare(FlagSet& flags) override {
        flags.toggle("--force", force,
                     "reset even if the voter set has a leader (if it is this host, it resigns)");
    }
    ExitStatus run(const Context& context) override {
        const auto show = [&](const MemberOption&, const api::ElectionReply& reply) {
            if (!context.json()) {
                return context.print("this host now belongs to no voter set and has voter id " +
                                     printable(reply.id) +
                                     (reply.waits_ms == 0
                                          ? "\n"
                                          : "; it waits " + std::to_string(reply.waits_ms) +
                                                " ms for any lease that it granted to expire\n"));
            }
            return context.print(api::json_object([&](format::Encoder& json) {
                json_field(json, "id", reply.id);
                json_field(json, "waits_ms", reply.waits_ms);
            }));
        };
        return change_election(context, {}, commands::leader_reset, {force}, show);
    }
};

// Returns the members that were started as voters, but are not in the set. It is empty if the
// members cannot be listed.
std::vector<api::LeaderReply::Voter> spares_of(const Context& context,
                                               const api::LeaderReply& reply) {
    std::vector<api::LeaderReply::Voter> spares;
    const Result<api::MembersReply> list = context.request(commands::members);
    if (!list || reply.voters.empty())
        return spares;
    for (const api::MemberInfo* member : api::by_name(list->members)) {
        const auto is_member = [&](const auto& voter) { return voter.name == member->name; };
        if (cluster::is_candidate(member->tags) && member->status != api::MemberStatus::Left &&
            std::ranges::none_of(reply.voters, is_member)) {
            spares.push_back({member->name, {}, member->status == api::MemberStatus::Alive});
        }
    }
    return spares;
}

std::string voters_text(const api::LeaderReply& reply,
                        const std::vector<api::LeaderReply::Voter>& spares) {
    if (reply.voters.empty()) {
        return "no voters are known" +
               (reply.reason.empty() ? "" : ": " + printable(reply.reason)) + "\n";
    }
    std::vector<Row> rows{{"NAME", "ID", "REACHABLE", "ROLE"}};
    for (const api::LeaderReply::Voter& voter : reply.voters) {
        rows.push_back({printable(voter.name), voter.id.empty() ? "?" : printable(voter.id),
                        voter.reachable ? "yes" : "no",
                        voter.name == reply.leader ? "leader" : "voter"});
    }
    for (const api::LeaderReply::Voter& spare : spares)
        rows.push_back({printable(spare.name), "-", spare.reachable ? "yes" : "no", "spare"});
    if (reply.target == 0 || reply.target == reply.voters.size())
        return render_table(rows);
    return fmt::format("{}target number of voters: {}\n", render_table(rows), reply.target);
}

ExitStatus show_voters(const Context& context, const Result<api::LeaderReply>& reply) {
    if (!reply)
        return context.fail(reply.error());
    const std::vector<api::LeaderReply::Voter> spares = spares_of(context, *reply);
    if (!context.json())
        return context.print(voters_text(*reply, spares));
    return context.print(api::json_object([&](format::Encoder& json) {
        json_field(json, "version", reply->version, api::Field::JsonNullIfEmpty);
        json_field(json, "target", reply->target, api::Field::JsonNullIfEmpty);
        json.key("voters");
        json.begin_list(reply->voters.size());
        for (const api::LeaderReply::Voter& voter : reply->voters) {
            json.begin_map(3);
            json_field(json, "name", voter.name);
            json_field(json, "id", voter.id, api::Field::JsonNullIfEmpty);
            json_field(json, "reachable", voter.reachable);
            json.end_map();
        }
        json.end_list();
        json_field(json, "spares", spares);
    }));
}

struct VotersList final : Command {
    ExitStatus run(const Context& context) override {
        return show_voters(context, context.request(commands::leader));
    }
};

struct VotersChange final : Command {
    enum Action : std::uint8_t { Add, Remove, Replace, SetTarget, SetLease };
    static constexpr const char* action_names[] = {"add", "remove", "replace", "target", "lease"};

    Action action;
    api::ChangeVotersRequest request;
    ForwardFlag forwards;

    explicit VotersChange(Action chosen) : action(chosen), request{action_names[chosen]} {}

    void declare(FlagSet& flags) override {
        if (action == SetTarget) {
            flags.argument("N", request.target, "the number of voters, from 1 to 9")
                .required()
                .range(1, 9);
        } else if (action == SetLease) {
            flags.argument("DURATION", request.lease, "the length of the lease, from 150ms to 15s")
                .required();
        } else if (action == Replace) {
            flags.argument("OLD", request.old, "the voter to remove").required();
            flags.argument("NEW", request.node, "the spare to add").required();
        } else {
            flags.argument("MEMBER", request.node, action == Add ? "the spare" : "the voter")
                .required();
        }
        forwards.declare(flags);
    }
    ExitStatus run(const Context& context) override {
        const auto show = [&](const MemberOption& leader, const api::ElectionReply&) {
            // The change is made even if the leader does not answer again.
            const auto reply = leader.request(context, commands::leader);
            return show_voters(context, reply ? reply : context.request(commands::leader));
        };
        return change_election(context, forwards, commands::voters_change, request, show);
    }
};

struct VotersRecover final : Command {
    std::vector<Bytes> survivors;
    bool accept_annex_loss = false;

    void declare(FlagSet& flags) override {
        flags.argument("MEMBER", survivors, "all surviving voters, including this host").required();
        flags.toggle("--accept-annex-loss", accept_annex_loss,
                     "continue if no listed voter has the newest jobs and kept holds");
    }
    ExitStatus run(const Context& context) override {
        const auto show = [&](const MemberOption&, const api::ElectionReply&) {
            const Result<api::LeaderReply> reply = context.request(commands::leader);
            if (reply && !context.json()) {
                context.warn(
                    "keep the omitted voters disconnected from the network and from each other "
                    "until you have erased their votes, or they can elect a second leader and "
                    "grant locks that are held (see \"Add voters after a recovery\" in "
                    "docs/maintain.md)");
            }
            return show_voters(context, reply);
        };
        return change_election(context, {}, commands::voters_recover,
                               {survivors, accept_annex_loss}, show);
    }
};

struct VotersEnableAnnex final : Command {
    ForwardFlag forwards;

    void declare(FlagSet& flags) override { forwards.declare(flags); }
    ExitStatus run(const Context& context) override {
        const auto show = [&](const MemberOption&, const api::ElectionReply&) {
            if (!context.json())
                return context.print("the annex is enabled\n");
            return context.print(
                api::json_object([&](auto& json) { json_field(json, "annex", true); }));
        };
        return change_election(context, forwards, commands::voters_annex, {"enable"}, show);
    }
};

}  // namespace

bool is_reachable(const api::LeaderReply::Voter& voter, const api::MembersReply& list) {
    const auto has_departed = [&](const api::MemberInfo& each) {
        return each.name == voter.name && (each.status == api::MemberStatus::Leaving ||
                                           each.status == api::MemberStatus::Left);
    };
    return voter.reachable && std::ranges::none_of(list.members, has_departed);
}

void add_leader_commands(CommandTable& table) {
    constexpr Topic topic = Topic::Leader;
    table.add<LeaderShow>(
        {"leader", topic, "Show the leader, or change it",
         "leader\nleader --am-i\nleader --wait --timeout 30s",
         "Exits with code 4 if there is no leader or, with --am-i, if this host is not the leader. "
         "Exits with code 3 if --timeout expires. Without voters, --am-i fails with code 1 on the "
         "leader unless you add --unfenced. The result may be out of date at once, so use `muster "
         "run` to act as the leader. The subcommands need voters.\n\n"
         "Without a leader, `leader` is null in the JSON and `reason` says why. `conflict`"
         " lists any other voter sets that the agent has seen.\n\n"
         R"(JSON: {"mode":"quorum", "fenced":true, "leader":"n1", "addr":"10.0.0.1:7946", )"
         R"("self":false, "term":7, "lease_ms":812, "needed":2, "reachable":3, )"
         R"("cluster_id":"...", "age_ms":0, "voters":[{"name":"n1", "reachable":true}, ...]})"});
    table.add<LeaderResign>({"leader resign", topic, "Resign, so that a new leader is elected",
                             "leader resign --hold-off 1m",
                             "Prints the term that ended. The leadership can return despite "
                             "--hold-off. To keep it away, drain the host.\n\n"
                             R"(JSON: {"term":7})"});
    table.add<LeaderTransfer>(
        {"leader transfer", topic, "Hand leadership over to another voter", "leader transfer db-2",
         "Fails without any change if the leader knows that the voter does not respond, has just "
         "started, is drained or has priority 0. Another voter can still win the election. The "
         "text output waits up to 3 s to name the winner, and the exit code is 0 whichever voter "
         "wins. The JSON is that of `muster leader resign`."});
    table.add<LeaderCheckToken>(
        {"leader check-token", topic, "Check whether a fencing token is the newest",
         "leader check-token 7",
         "Exits with code 4 if the token is stale, and with code 3 if no leader confirms "
         "it. In the last case, `newest` is null.\n\n"
         R"(JSON: {"newest":true, "term":8})"});
    table.add<LeaderReset>(
        {"leader reset", topic, "Make this host forget its voter set", "leader reset",
         "If `muster leader` reports a conflict between two voter sets, run this on each voter and "
         "spare of one set. Add --force while that set still has a leader. The hosts take new "
         "voter ids, and become spares of the other set. Once all voters of a set are reset, its "
         "records of locks and jobs are lost.\n\n"
         R"(JSON: {"id":"e111b4e72d689026", "waits_ms":818})"});
    table.add<VotersList>(
        {"voters", topic, "List or change voters", "voters\nvoters replace db-3 db-4 --forward",
         "A spare is an agent that was started as a voter but is not in the set. Except for "
         "recover, run a change on the elected leader, or add --forward. The leader pauses for 10s "
         "between changes, so a second change can take that much longer. Interrupting the command "
         "does not cancel its change."});
    table.add<VotersList>(
        {"voters list", topic, "List the voters and the spares", "voters list",
         R"(JSON: {"version":4, "target":3, "voters":[{"name":"n1", "id":"...", )"
         R"("reachable":true}, ...], "spares":[{"name":"n4", "reachable":true}]})"});
    table.add<VotersChange, VotersChange::Add>(
        {"voters add", topic, "Make a spare an additional voter", "voters add db-4"});
    table.add<VotersChange, VotersChange::Remove>(
        {"voters remove", topic, "Remove a voter without replacing it", "voters remove db-3",
         "The target becomes at most the number of remaining voters. The removed host becomes a "
         "spare while it has `voter = true`. The leader cannot remove itself, and the command "
         "fails unless a majority of the remaining voters responds."});
    table.add<VotersChange, VotersChange::Replace>(
        {"voters replace", topic, "Replace a voter with a spare", "voters replace db-3 db-4"});
    table.add<VotersChange, VotersChange::SetTarget>(
        {"voters target", topic, "Set the target number of voters", "voters target 5",
         "While there are fewer voters than the target, the leader adds spares that first "
         "responded at least 30 s ago. To go from one odd number to the next, it waits for two "
         "spares. A lower target removes no voter, so use `muster voters remove` for that."});
    table.add<VotersChange, VotersChange::SetLease>(
        {"voters lease", topic, "Change the length of the leader's lease",
         "voters lease 5s --forward",
         "A longer lease survives longer stalls and round trips, but a failover takes that much "
         "longer. The setting election.timing gives only a new cluster its lease. The default TTL "
         "of locks changes at the next election."});
    table.add<VotersEnableAnnex>({"voters enable-annex", topic,
                                  "Store jobs and kept holds in a file of their own",
                                  "voters enable-annex",
                                  "The annex has room for 1,000 jobs, with their names, and 256 "
                                  "kept holds. While all voters are up, the leader enables it when "
                                  "it needs the room."});
    table.add<VotersRecover>(
        {"voters recover", topic, "Form a new voter set after the majority is lost",
         "voters recover db-1 db-2",
         "Use this only if the other voters are permanently lost. If they still run, or return "
         "later, they can elect a second leader and grant locks that are held. Keep them "
         "disconnected from the network and from each other until you have erased their votes, as "
         "maintain.md in the manual describes. All survivors must be running and have no leader."});
}

}  // namespace muster::cli
