#include "cli/commands/members.h"

#include <fmt/format.h>

#include <algorithm>
#include <future>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/frontends/api/protocol/history.h"
#include "agent/frontends/api/protocol/leader.h"
#include "agent/frontends/api/protocol/member_filter.h"
#include "agent/frontends/api/protocol/status.h"
#include "agent/platform/format/escape.h"
#include "agent/platform/format/timestamp.h"
#include "cli/member_patterns.h"
#include "cli/table.h"
#include "cli/user_tags.h"
#include "swim/base/lists.h"
#include "swim/base/shell_words.h"

namespace muster::cli {

namespace {

using format::printable;

std::string user_tag_list(const format::TextMap& tags, BytesView member = {}) {
    return join(user_tag_texts(member, tags), ",");
}

Row member_list_row(const api::MemberInfo& member, bool detailed) {
    std::string status = printable(member.shown_status().text);
    if (const auto until = member.held_until_ns)
        status += " (held out" + (*until == 0 ? "" : " until " + format::to_rfc3339(*until)) + ")";
    if (cluster::is_drained(member.tags))
        status += " (drained)";
    Row row{printable(member.name), member.endpoint.plain().to_string(), status};
    if (detailed) {
        row.push_back(member.since_ns ? format::to_rfc3339(*member.since_ns) : "-");
        row.push_back(member.incarnation ? std::to_string(*member.incarnation) : "-");
        row.push_back(fmt::format("{} ({} to {})", member.versions.delegate_current,
                                  member.versions.delegate_min, member.versions.delegate_max));
    }
    // An empty last cell would leave white space at the end of the line.
    if (std::string tags = user_tag_list(member.tags, member.name); !tags.empty())
        row.push_back(std::move(tags));
    return row;
}

// Returns the agent's stats if the output goes to a terminal. Scripts and cron jobs get no
// warnings.
api::StatsReply stats_for_warnings(const Context& context, Client& client) {
    if (!context.terminal().is_interactive())
        return {};
    Result<api::StatsReply> stats = client.call(commands::stats);
    return stats ? *std::move(stats) : api::StatsReply();
}

// Tells a person what the member list cannot show.
void warn_of_absent_hosts(const Context& context, Client& client) {
    const api::StatsReply stats = stats_for_warnings(context, client);
    if (const auto count = api::stat_number(stats, "hosts", "absent_count").value_or(0);
        count > 0) {
        context.warn(fmt::format("{} absent: {} (see `muster doctor`)",
                                 pluralize(count, "invited host is", "invited hosts are"),
                                 api::stat(stats, "hosts", "absent")));
    }
}

struct ListMembers final : Command {
    api::FilterRequest filter;
    bool exclude_drained = false;
    bool detailed = false;
    bool watch = false;
    std::optional<api::TimeSpec> at;

    void declare(FlagSet& flags) override {
        declare_member_filter(flags, filter, exclude_drained);
        flags.toggle("--detailed", detailed, "add the SINCE, INCARNATION and PROTOCOL columns");
        flags.toggle("--watch", watch,
                     "print the list again after each member, user or leader event");
        flags
            .option(
                "--at", "TIME", at,
                "show a past list: a change number, a duration ago (10m), or a UTC date or time")
            .excludes("--watch");
    }

    static std::string downtime_text(const api::DowntimeInfo& downtime) {
        const std::string period =
            fmt::format("between {} and {}", format::to_rfc3339(downtime.from_ns),
                        format::to_rfc3339(downtime.until_ns));
        return (downtime.exact ? "this agent was not running " + period
                               : "this agent may not have been running: it went down " + period) +
               ". This is the last list that it had before.";
    }

    // The agent filters only its current list.
    Result<api::MembersReply> past_members(const Context& context,
                                           const api::TimeSpec& time) const {
        const auto compiled = api::MemberFilter::compile(filter, api::MemberFilter::Matching::Full);
        if (!compiled)
            return compiled.error();
        api::MembersAtRequest request;
        api::set_time(time, request);
        Result<api::MembersReply> reply = context.request(commands::members_at, request);
        if (reply && reply->past.downtime)
            context.warn(downtime_text(*reply->past.downtime));
        if (reply && reply->past.starting.value_or(false)) {
            context.warn(
                "this agent was starting at that time, and had not reached its cluster yet. It "
                "did not know which of the other members were alive.");
        }
        if (reply) {
            std::erase_if(reply->members, [&](const api::MemberInfo& member) {
                return !compiled->matches(member.name, member.status.text, member.tags) &&
                       !compiled->matches(member.name, member.shown_status().text, member.tags);
            });
        }
        return reply;
    }

    ExitStatus show(const Context& context, Result<api::MembersReply> reply) const {
        if (reply && reply->members.empty() && !watch) {
            if (const std::string hint = no_match_hint(filter); !hint.empty())
                context.warn(hint);
        }
        if (reply && exclude_drained) {
            std::erase_if(reply->members, [](const api::MemberInfo& member) {
                return cluster::is_drained(member.tags);
            });
        }
        return context.show(reply, [&](const api::MembersReply& list) {
            std::string table = members_text(list, detailed);
            if (!watch)
                return table;
            return context.terminal().is_interactive() ? "\x1b[H\x1b[2J" + table : table + "\n";
        });
    }

    ExitStatus run(const Context& context) override {
        if (at)
            return show(context, past_members(context, *at));
        Result<Client> client = context.connect();
        if (!client)
            return context.fail(client.error());
        if (!watch) {
            warn_if_looking_for_cluster(context, *client);
            const ExitStatus status = show(context, client->members(filter));
            if (status == ExitStatus::Done)
                warn_of_absent_hosts(context, *client);
            return status;
        }
        if (const auto stream = subscribe_to_changes(*client); !stream)
            return context.fail(stream.error());
        while (show(context, client->members(filter)) == ExitStatus::Done)
            if (const Result<bool> changed = wait_for_change(*client, std::nullopt); !changed)
                return context.fail(changed.error());
        return ExitStatus::Error;
    }
};

struct JoinCluster final : ClientCommand {
    api::JoinRequest request;

    void declare(FlagSet& flags) override {
        flags.argument("HOST[:PORT]", request.seeds, "the gossip address of a member")
            .required()
            .comma_separated();
        flags.toggle("--replay", request.replay,
                     "also deliver recent user events sent before the join");
    }

    ExitStatus run_with(const Context& context, Client& client) override {
        const auto outcome = client.exchange(commands::join, request);
        if (!outcome)
            return context.fail(outcome.error());
        if (!outcome->reply.warning.empty())
            context.warn("warning: " + printable(outcome->reply.warning));
        if (!outcome->error)
            return context.show(Result(outcome->reply), join_text);
        if (context.json())
            context.print(to_json(outcome->reply));
        return context.fail(*outcome->error);
    }
};

ExitStatus show_leave(const Context& context, const Result<api::NoBody>& reply,
                      const std::string& text) {
    if (!reply)
        return context.fail(reply.error());
    return context.print(context.json() ? "{\"left\":true}\n" : text);
}

// Returns the number of voters if `name` is one of them, and 0 if it is not. Returns nullopt if the
// agent does not know the voters.
std::optional<std::size_t> voter_count_with(Client& client, const Bytes& name) {
    const Result<api::LeaderReply> reply = client.call(commands::leader);
    if (!reply || reply->voters.empty())
        return std::nullopt;
    const bool is_voter =
        std::ranges::any_of(reply->voters, [&](const auto& voter) { return voter.name == name; });
    return is_voter ? reply->voters.size() : 0;
}

struct LeaveCluster final : Command {
    bool for_good = false;

    void declare(FlagSet& flags) override {
        flags.toggle("--for-good", for_good,
                     "leave permanently: a spare, if there is one, replaces a voter");
    }

    ExitStatus run(const Context& context) override {
        return show_leave(context,
                          for_good ? leave_for_good(context) : context.request(commands::leave),
                          "left the cluster; the agent is exiting\n");
    }

    // The reply does not say whether a spare has taken over, and the agent exits after sending it.
    // So a second connection follows the voters during the leave.
    static Result<api::NoBody> leave_for_good(const Context& context) {
        constexpr auto poll_interval = std::chrono::milliseconds(50);
        Result<Client> observer = context.connect();
        if (!observer)
            return observer.error();
        const Result<api::StatsReply> stats = observer->call(commands::stats);
        const Bytes name = stats ? api::stat(*stats, "agent", "name") : "";
        std::size_t voters =
            observer->extended() ? voter_count_with(*observer, name).value_or(0) : 0;
        auto leave = std::async(std::launch::async, [&context] {
            return context.request(commands::leave, {}, {.for_good = true});
        });
        while (voters > 0 && leave.wait_for(poll_interval) == std::future_status::timeout)
            voters = voter_count_with(*observer, name).value_or(voters);
        Result<api::NoBody> reply = leave.get();
        if (reply && voters > 0) {
            context.warn(
                fmt::format("warning: {} is still a voter, because no spare has replaced it yet: "
                            "before you stop another voter, run `muster wait --voters {} --timeout "
                            "2m` on another host (if it times out, see `muster voters`)",
                            name, voters));
        }
        return reply;
    }
};

struct ForceLeave final : Command {
    api::ForceLeaveRequest request;

    void declare(FlagSet& flags) override {
        flags.argument("MEMBER", request.node, "the failed member").required();
        flags.toggle("--prune", request.prune, "also remove it from the member list");
    }

    ExitStatus run(const Context& context) override {
        return show_leave(
            context, context.request(commands::force_leave, request),
            printable(request.node) +
                (request.prune ? " was removed from the member list\n" : " was marked as left\n"));
    }
};

struct ReleaseHold final : Command {
    api::ReleaseHoldRequest request;

    void declare(FlagSet& flags) override {
        flags.argument("MEMBER", request.node, "the held-out member (default: this agent)");
    }

    ExitStatus run(const Context& context) override {
        if (const auto reply = context.request(commands::release_hold, request); !reply)
            return context.fail(reply.error());
        const std::string member = request.node.empty() ? "this agent" : printable(request.node);
        return context.print(context.json()
                                 ? "{\"released\":true}\n"
                                 : "asked all agents to stop holding " + member + " out\n");
    }
};

struct ChangeTags final : ClientCommand {
    explicit ChangeTags(bool is_set) : sets(is_set) {}
    bool sets;
    api::TagsRequest request;

    void declare(FlagSet& flags) override {
        if (sets)
            flags.argument("KEY=VALUE", request.set, "a tag to add or change").required();
        else
            flags.argument("KEY", request.remove, "the key of a tag to remove").required();
    }

    ExitStatus run_with(const Context& context, Client& client) override {
        // The reply does not say which of the keys existed.
        Result<api::StatsReply> before = sets ? api::StatsReply() : client.call(commands::stats);
        if (!before)
            return context.fail(before.error());
        const Result<api::TagsReply> reply = client.call(commands::tags, request);
        for (const Bytes& key : request.remove) {
            if (reply && !before->sections["tags"].contains(key)) {
                context.warn(fmt::format("warning: this member has no tag with the key '{}'{}", key,
                                         key_hint(key)));
            }
        }
        const std::string former = user_tag_list(before->sections["tags"]);
        if (!context.json() && reply && reply->tags && !former.empty() &&
            former == user_tag_list(*reply->tags)) {
            return context.print("tags unchanged: " + former + "\n");
        }
        return context.show(reply, own_tags_text);
    }

    static std::string key_hint(const Bytes& key) {
        if (const auto pair = format::split_pair(key))
            return " (give only the key: muster tags remove " + shell_argument(pair->first) + ")";
        return key.contains(',') ? " (separate keys with spaces)" : "";
    }
};

struct ResetTags final : MusterdCommand {
    api::TagsRequest request;

    void declare(FlagSet& flags) override {
        flags.argument("KEY", request.reset, "the key of a tag to reset").required();
    }
    ExitStatus run_with(const Context& context, Client& client) override {
        return context.show(client.call(commands::tags, request), own_tags_text);
    }
};

struct ListTags final : Command {
    ExitStatus run(const Context& context) override {
        Result<api::StatsReply> stats = context.request(commands::stats);
        if (!stats)
            return context.fail(stats.error());
        const format::TextMap& tags = stats->sections["tags"];
        if (context.json()) {
            return context.print(
                api::json_object([&](auto& json) { api::json_field(json, "tags", tags); }));
        }
        std::string text;
        for (const std::string& tag : user_tag_texts(api::stat(*stats, "agent", "name"), tags))
            text += tag + "\n";
        return context.print(text);
    }
};

struct EstimateRtt final : ClientCommand {
    Bytes a;
    Bytes b;

    void declare(FlagSet& flags) override {
        flags.argument("MEMBER", a, "the first member").required();
        flags.argument("MEMBER", b, "the second member (default: this agent)");
    }

    Result<RttEstimate> estimate(Client& client) {
        if (b.empty()) {
            const Result<api::StatsReply> stats = client.call(commands::stats);
            if (!stats)
                return stats.error();
            b = api::stat(*stats, "agent", "name");
            if (b.empty())
                return Error{"the agent did not report its name: specify two members"};
        }
        std::vector<cluster::Coordinate> ends;
        for (const Bytes& name : {a, b}) {
            const auto reply = client.call(commands::get_coordinate, {.node = name});
            if (!reply)
                return reply.error();
            if (!reply->coordinate()) {
                return Error{"no network coordinate for " + name +
                             ": it is not a member, or it has not been probed yet"};
            }
            ends.push_back(*reply->coordinate());
        }
        return RttEstimate{a, b, cluster::distance(ends[0], ends[1])};
    }

    ExitStatus run_with(const Context& context, Client& client) override {
        const Result<RttEstimate> result = estimate(client);
        if (!result)
            return context.fail(result.error());
        return context.print(context.json() ? api::to_json(*result) : rtt_text(*result));
    }
};

}  // namespace

void warn_if_looking_for_cluster(const Context& context, Client& client) {
    if (api::stat(stats_for_warnings(context, client), "life", "joined") == "false")
        context.warn("warning: the agent is still looking for its cluster, so this may change");
}

std::string members_text(const api::MembersReply& reply, bool detailed) {
    std::vector<Row> rows{
        detailed ? Row{"NAME", "ADDRESS", "STATUS", "SINCE", "INCARNATION", "PROTOCOL", "TAGS"}
                 : Row{"NAME", "ADDRESS", "STATUS", "TAGS"}};
    for (const api::MemberInfo* member : api::by_name(reply.members))
        rows.push_back(member_list_row(*member, detailed));
    return render_table(rows);
}

std::string join_text(const api::JoinReply& reply) {
    std::string text = "joined through " + pluralize(reply.joined, "agent\n", "agents\n");
    for (const auto& [seed, error] : reply.failed.value_or(std::vector<api::JoinReply::Failure>()))
        text += fmt::format("failed to join {}: {}\n", printable(seed), printable(error));
    return text;
}

std::string own_tags_text(const api::TagsReply& reply) {
    if (!reply.tags)
        return "tags updated\n";
    const std::string tags = user_tag_list(*reply.tags);
    return "tags updated: " + (tags.empty() ? "none" : tags) + "\n";
}

std::string rtt_text(const RttEstimate& estimate) {
    return fmt::format("estimated round-trip time between {} and {}: {}\n", printable(estimate.a),
                       printable(estimate.b), fixed_ms(estimate.rtt, 3));
}

void declare_member_filter(FlagSet& flags, api::FilterRequest& filter, bool& exclude_drained) {
    flags.option("--status", "REGEX", filter.status, "only members whose status matches").assign =
        [&filter](const std::string& text) { return parse_status_filter(text, filter.status); };
    flags.option("--member", "REGEX", filter.name, "only members whose name matches")
        .also_called("--name");
    Flag& tags = flags.option("--tag", "KEY=REGEX", filter.tags,
                              "only members whose tag matches; repeatable, once for each key");
    tags.caution = [&filter](const std::string& text) {
        const std::string warning = repeated_key_warning(text, filter.tags);
        return warning.empty() ? format::pair_list_warning(text) : warning;
    };
    tags.assign = [&filter](const std::string& text) {
        // A repeated key is not an error here. Its first regex applies.
        format::TextMap tag;
        std::string error = parse_pair(text, "KEY=REGEX", tag);
        filter.tags.merge(tag);
        return error;
    };
    flags.toggle("--exclude-drained", exclude_drained, "omit members that are drained");
}

void add_member_commands(CommandTable& table) {
    table.add<ListMembers>(
        {"members", Topic::Members, "List the members that this agent knows",
         "members\nmembers --status alive --tag role=web\nmembers --at 10m",
         "A regex must match the whole value, but an empty --member or --status selects all. The "
         "statuses are alive, suspect, leaving, left and failed. --status alive also matches a "
         "suspect member. --status also takes a list, such as left,failed. As in Serf, a missing "
         "tag counts as empty, so use .+ to require a value. To accept several values of one tag, "
         "write --tag 'role=web|db'.\n\n"
         "The filters also apply with --at, which cannot be combined with --watch. A watch"
         " fails when the agent exits.\n\n"
         R"(JSON: {"index":41, "members":[{"name":"n1", "addr":"10.0.0.1", "port":7946, )"
         R"("status":"alive", "tags": {"role":"web"}, "incarnation":3, ...}]})"});
    table.add<JoinCluster>(
        {"join", Topic::Members, "Join a cluster through one or more members",
         "join 10.0.0.1 10.0.0.2:7946",
         "The join succeeds if at least one other member is reached. A seed may also be :PORT for "
         "127.0.0.1, or the name of an SRV record. The agent remembers the members until you run "
         "`muster leave`.\n\n"
         "--replay affects only the first join after the agent starts, so it does nothing once the "
         "agent has joined through its seeds. An agent that rejoins by itself, from its data "
         "directory, or that its former cluster finds, receives the recent events that it "
         "missed. Any other agent needs --replay.\n\n"
         R"(JSON: {"joined":2, "failed":[{"seed":"10.0.0.3", "error":"..."}]})"});
    table.add<LeaveCluster>(
        {"leave", Topic::Members, "Leave the cluster gracefully and stop the agent", "leave",
         "Unless the host has seeds or an identity, its agent stays out of the cluster when it is "
         "started again.\n\n"
         "A voter that leaves remains a voter. With --for-good, the leader replaces it with a "
         "spare. If this host was the leader, that happens about 30 s after the command returns. "
         "With --for-good, the command warns if the host is still a voter. Run `muster wait "
         "--voters N` on another host before you stop the next voter.\n\n"
         R"(JSON: {"left":true})"});
    table.add<ForceLeave>({"force-leave", Topic::Members, "Mark a failed member as left",
                           "force-leave web-3",
                           "A live or unknown member is an error.\n\n"
                           R"(JSON: {"left":true})"});
    table.add<ReleaseHold>(
        {"release", Topic::Members, "End the hold of a held-out member", "release web-3\nrelease",
         "The hold ends on all agents. The member is held out again if its problem recurs."
         " An unknown member is an error, and so is one that has failed or left and is not"
         " held out.\n\n"
         R"(JSON: {"released":true})"});
    table.add<ListTags>(
        {"tags", Topic::Members, "List or change this agent's tags", "tags\ntags set role=web"});
    table.add<ListTags>({"tags list", Topic::Members, "List the tags", "tags list",
                         R"(JSON: {"tags": {"role":"web"}})"});
    table.add<ChangeTags, true>(
        {"tags set", Topic::Members, "Add or change tags", "tags set role=web zone=eu-1",
         "Prints all resulting tags. With a data directory, the change "
         "survives a restart, until you reset that tag or edit it in the configuration.\n\n"
         R"(JSON: {"tags": {"role":"web"}, "index":42})"});
    table.add<ChangeTags, false>(
        {"tags remove", Topic::Members, "Remove tags", "tags remove zone",
         "Prints all resulting tags. With a data directory, a configured "
         "tag stays removed until you reset it or edit it in the configuration.\n\n"
         R"(JSON: {"tags": {"role":"web"}, "index":42})"});
    table.add_alias("delete");
    table.add<ResetTags>(
        {"tags reset", Topic::Members, "Return tags to their configured values", "tags reset role",
         "Removes a tag that the configuration does not have. Prints all resulting tags.\n\n"
         R"(JSON: {"tags": {"role":"web"}, "index":42})"});
    table.add<EstimateRtt>(
        {"rtt", Topic::Diagnostics, "Estimate the round-trip time between two members", "rtt web-1",
         "The estimate comes from network coordinates, not from a new measurement.\n\n"
         R"(JSON: {"a":"n1", "b":"n2", "rtt_ms":0.64})"});
}

}  // namespace muster::cli
