#include "cli/options.h"

#include <CLI/CLI.hpp>

#include <algorithm>
#include <cstdint>
#include <sstream>

#include "agent/api/messages/moment.h"
#include "agent/format/duration.h"
#include "agent/format/escape.h"
#include "agent/format/suggest.h"
#include "cli/options_cluster.h"
#include "cli/options_hooks.h"
#include "cli/options_leader.h"
#include "cli/options_parts.h"
#include "cli/options_ring.h"
#include "cli/options_watch.h"
#include "cli/wall_clock.h"

namespace muster::cli {

namespace {

// Options as CLI11 fills them in: text, until all of it is known to be good.
struct Raw {
    Options options;
    std::string format = "text";
    MembersOptions members;
    std::vector<std::string> tags;
    JoinOptions join;
    ForceLeaveOptions force_leave;
    WaitOptions wait;
    HistoryOptions history;
    std::string since;
    ExplainOptions explain;
    std::vector<std::string> wait_members;
    std::string timeout;
    MonitorOptions monitor;
    TopOptions top;
    ClusterOptions cluster;
    RingOptions ring;
    HookCommands hooks;
    WatchCommand watch;
    LeaveOptions leave;
    LeaderCommands leader;
};

const std::vector<std::string> statuses{"alive", "suspect", "leaving", "left", "failed", "none"};

// The error if a word of the expression is no status: nobody would ever match. What else it may
// match is the agent's to say.
std::string not_a_status(const std::string& text) {
    std::istringstream words(text);
    for (std::string word; std::getline(words, word, '|');) {
        const bool plain = std::all_of(word.begin(), word.end(), [](char c) {
            return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
        });
        if (plain && std::find(statuses.begin(), statuses.end(), word) == statuses.end())
            return "'" + word + "' is no status (alive, suspect, leaving, left, failed)";
    }
    return {};
}

void add_common(CLI::App& app, Raw& raw) {
    auto* api = add(app, "--api", raw.options.api, "PATH",
                    "the agent's socket (default: $MUSTER_API, or where musterd puts it)");
    add(app, "--rpc-addr", raw.options.rpc_addr, "HOST:PORT",
        "ask over Serf's RPC instead: a musterd with rpc_addr, or a serf agent")
        ->excludes(api);
    add(app, "--rpc-auth", raw.options.rpc_auth, "TOKEN", "the RPC's token")
        ->envname("MUSTER_RPC_AUTH");
    add(app, "--format", raw.format, "text|json", "for people, or for programs")
        ->check(CLI::IsMember({"text", "json"}));
}

void add_members(CLI::App& app, Raw& raw) {
    CLI::App* members =
        app.add_subcommand("members", "who is in the cluster, as this agent sees it");
    add(*members, "--status", raw.members.status, "RE", "only members with such a status")
        ->check(not_a_status);
    add(*members, "--name", raw.members.name, "RE", "only members with such a name");
    add_each(*members, "--tag", raw.tags, "KEY=RE", "only members whose tag matches; repeatable");
    members->add_flag("--detailed", raw.members.detailed, "show all that is known of each");
    auto* watch = members->add_flag("--watch", raw.members.watch,
                                    "show them again whenever something changes");
    auto* at = add(*members, "--at", raw.members.at, "MOMENT",
                   "as they were: after a change's number, so long ago, or at a time in UTC");
    at->check(not_a_moment)->excludes(watch);
    for (const char* const filter : {"--status", "--name", "--tag"})
        at->excludes(members->get_option(filter));
}

void add_join_and_leave(CLI::App& app, Raw& raw) {
    CLI::App* join = app.add_subcommand("join", "join the cluster of other agents");
    add(*join, "seeds", raw.join.seeds, "HOST[:PORT]", "agents to join through")->required();
    join->add_flag("--replay", raw.join.replay, "also hear user events from before the join");
    CLI::App* leave =
        app.add_subcommand("leave", "leave the cluster gracefully; the agent then ends");
    leave->add_flag("--for-good", raw.leave.for_good,
                    "a voter is replaced by a spare, and does not count on coming back");
    CLI::App* force_leave =
        app.add_subcommand("force-leave", "make a failed member one that has left");
    add(*force_leave, "name", raw.force_leave.name, "NAME", "the member's name")->required();
    force_leave->add_flag("--prune", raw.force_leave.prune, "and forget it altogether");
}

void add_wait(CLI::App& app, Raw& raw) {
    CLI::App* wait = app.add_subcommand("wait", "wait until the cluster is as asked (else exit 3)");
    add(*wait, "--members", raw.wait.members, "N", "at least N members are alive")
        ->check(format::whole_number_error);
    wait->add_flag("--leader", raw.wait.leader, "there is a leader");
    add(*wait, "--voters", raw.wait.voters, "N",
        "at least N hosts vote, and all voters are reachable")
        ->check(format::whole_number_error);
    add_each(*wait, "--member", raw.wait_members, "NAME=STATUS",
             "the member is alive, suspect, leaving, left, failed, or none (unknown); repeatable");
    auto* agreed = wait->add_flag("--ring-agreed", raw.wait.ring_agreed,
                                  "all agents use the same ring, and are about to use no other");
    add(*wait, "--ring", raw.wait.ring, "NAME", "this ring of the configuration")->needs(agreed);
    add(*wait, "--timeout", raw.timeout, "DURATION", "for so long at most: 500ms, 3s, 2m, 1h")
        ->required();
}

void add_others(CLI::App& app, Raw& raw) {
    CLI::App* history = app.add_subcommand("history", "what has happened, as this agent saw it");
    add(*history, "--member", raw.history.member, "NAME", "only to this member");
    add(*history, "--since", raw.since, "DURATION", "only so long ago: 10m, 3h, 2d");
    add(*history, "--from", raw.history.from, "SEQ", "from the change with this number on")
        ->check(format::whole_number_error);
    history->add_flag("--follow", raw.history.follow, "and go on as more happens");
    CLI::App* explain =
        app.add_subcommand("explain", "why a member stands as it does, and what to do");
    add(*explain, "name", raw.explain.member, "NAME", "the member's name")->required();
    app.add_subcommand("doctor", "what is wrong with this agent, and what to do (4: something is)");
    CLI::App* top = app.add_subcommand("top", "watch the cluster in this terminal");
    top->add_flag("--once", raw.top.once, "print one picture of it and end");
    app.add_subcommand("info", "the agent itself: counts, health, warnings");
    CLI::App* monitor = app.add_subcommand("monitor", "the agent's log, as it is written");
    add(*monitor, "--log-level", raw.monitor.log_level, "LEVEL",
        "this level and above: trace, debug, info, warn, error")
        ->check(
            CLI::IsMember({"trace", "debug", "info", "warn", "err", "error"}, CLI::ignore_case));
    app.add_subcommand("version", "the version of this program");
}

// What CLI11 cannot know.
void finish_wait(Raw& raw) {
    const Result<Duration> timeout = format::parse_duration(raw.timeout);
    if (!timeout)
        throw CLI::ValidationError("--timeout", timeout.error().text);
    raw.wait.timeout = *timeout;
    for (const std::string& text : raw.wait_members) {
        // A name may hold an equals sign, a status does not.
        const std::size_t equals = text.rfind('=');
        const std::string status = equals == std::string::npos ? "" : text.substr(equals + 1);
        if (equals == 0 || std::find(statuses.begin(), statuses.end(), status) == statuses.end())
            throw CLI::ValidationError(
                "--member", "'" + text +
                                "' is not NAME=STATUS, with one of alive, suspect, leaving, left, "
                                "failed, none");
        raw.wait.statuses.emplace_back(text.substr(0, equals), status);
    }
    if (!raw.wait.members && !raw.wait.leader && !raw.wait.voters && !raw.wait.ring_agreed &&
        raw.wait.statuses.empty())
        throw CLI::ValidationError(
            "wait",
            "say what to wait for: --members N, --leader, --voters N, --member "
            "NAME=STATUS or --ring-agreed");
}

CommandOptions chosen(const std::string& command, Raw& raw) {
    if (command == "members") {
        for (const std::string& text : raw.tags)
            raw.members.tags.insert(split_pair("--tag", text, "KEY=EXPRESSION"));
        return raw.members;
    }
    if (command == "join")
        return raw.join;
    if (command == "leave")
        return raw.leave;
    if (command == "force-leave")
        return raw.force_leave;
    if (command == "info")
        return InfoOptions{};
    if (command == "history") {
        if (!raw.since.empty()) {
            const Result<Duration> since = format::parse_duration(raw.since);
            if (!since)
                throw CLI::ValidationError("--since", since.error().text);
            raw.history.since = *since;
        }
        return raw.history;
    }
    if (command == "explain")
        return raw.explain;
    if (command == "doctor")
        return DoctorOptions{};
    if (command == "monitor") {
        if (CLI::detail::to_lower(raw.monitor.log_level) == "error")
            raw.monitor.log_level = "err";  // Serf's word
        return raw.monitor;
    }
    if (command == "top") {
        if (raw.format == "json")
            throw CLI::ValidationError(
                "--format",
                "top is for people; `members`, `leader`, `ring` and `history` have JSON");
        return raw.top;
    }
    if (command == "version")
        return VersionOptions{};
    if (command == "wait") {
        finish_wait(raw);
        return raw.wait;
    }
    if (RingOptions::knows(command))
        return raw.ring.chosen(command);
    if (command == "watch")
        return raw.watch.chosen();
    if (HookCommands::knows(command))
        return raw.hooks.chosen(command);
    if (LeaderCommands::has(command))
        return raw.leader.chosen(command);
    return raw.cluster.chosen(command);
}

// CLI11 gives an option whatever comes next.
void refuse_flags_as_values(const CLI::App& app, const std::vector<std::string>& arguments) {
    for (const CLI::Option* option : app.get_options()) {
        const std::string error =
            format::missing_value_error(arguments, option->get_name(), option->results());
        if (!error.empty())
            throw CLI::ArgumentMismatch(error);
    }
    for (const CLI::App* command : app.get_subcommands())
        refuse_flags_as_values(*command, arguments);
}

// What the command line is about, as far as it was understood.
const CLI::App& innermost(const CLI::App& app) {
    const auto commands = app.get_subcommands();
    return commands.empty() ? app : innermost(*commands.front());
}

// In the order of the help.
constexpr void (*groups[])(CLI::App&, Raw&) = {
    add_members,
    add_join_and_leave,
    add_wait,
    [](CLI::App& app, Raw& raw) { raw.cluster.add_to(app); },
    [](CLI::App& app, Raw& raw) { raw.ring.add_to(app); },
    [](CLI::App& app, Raw& raw) { raw.watch.add_to(app); },
    [](CLI::App& app, Raw& raw) { raw.hooks.add_to(app); },
    [](CLI::App& app, Raw& raw) { raw.leader.add_to(app); },
    add_others};

bool names_a_command(const std::vector<std::string>& arguments, const CLI::App& app) {
    const auto is_named = [&](const CLI::App* command) {
        return std::count(arguments.begin(), arguments.end(), command->get_name()) > 0;
    };
    return !app.get_subcommands(is_named).empty();
}

enum class Commands : std::uint8_t { UntilNamed, All };

std::variant<Options, Usage> parse(const std::vector<std::string>& arguments, Commands declared) {
    CLI::App app("Ask and tell a muster agent, or a serf agent with --rpc-addr.", "muster");
    Raw raw;
    bool version = false;
    app.add_flag("-v,--version", version, "same as the command `version`");
    add_common(app, raw);
    for (const auto add_group : groups) {
        add_group(app, raw);
        if (declared == Commands::UntilNamed && names_a_command(arguments, app))
            break;
    }
    app.fallthrough();
    app.require_subcommand(0, 1);
    app.footer(
        "Exit status: 0 done or yes, 1 error, 2 usage, 3 not reached in time, 4 the answer is no.");
    for (CLI::App* command : app.get_subcommands({})) {
        command->fallthrough();
        for (CLI::App* action : command->get_subcommands({}))
            action->fallthrough();
    }
    try {
        // CLI11 takes them from the back.
        std::vector<std::string> reversed(arguments.rbegin(), arguments.rend());
        for (std::string& each : reversed) {
            if (each.starts_with('[') && each.ends_with(']'))
                each += end_of_text;
        }
        app.parse(std::move(reversed));
        refuse_flags_as_values(app, arguments);
        const auto commands = app.get_subcommands();
        if (commands.empty() && !version)
            throw CLI::RequiredError("a command");
        raw.options.command =
            version ? CommandOptions(VersionOptions{}) : chosen(commands.front()->get_name(), raw);
    } catch (const CLI::CallForHelp&) {
        // Of a command that has commands of its own, all of it.
        const CLI::App& about = innermost(app);
        const bool is_whole = &about == &app;
        return Usage{ExitStatus::Done, about.help("", is_whole ? CLI::AppFormatMode::Normal
                                                               : CLI::AppFormatMode::All)};
    } catch (const CLI::ParseError& error) {
        std::string about;
        for (const CLI::App* each = &innermost(app); each != &app; each = each->get_parent())
            about.insert(0, " " + each->get_name());
        return Usage{ExitStatus::Usage, std::string("muster: ") + format::printable(error.what()) +
                                            " (see muster" + about + " --help)\n"};
    }
    raw.options.json = raw.format == "json";
    return raw.options;
}

}  // namespace

std::pair<std::string, std::string> split_pair(const std::string& option, const std::string& text,
                                               const char* form) {
    const std::size_t equals = text.find('=');
    if (equals == std::string::npos || equals == 0)
        throw CLI::ValidationError(option, "'" + text + "' is not of the form " + form);
    return {text.substr(0, equals), text.substr(equals + 1)};
}

std::string is_empty(const std::string& text) {
    return text.empty() ? "it is empty (is a variable not set?)" : "";
}

std::string not_a_moment(const std::string& text) {
    const Result<api::PastMoment> moment = api::parse_moment(text, wall_now());
    return moment ? "" : moment.error().text;
}

// To declare all commands takes longer than to ask the agent. With fewer, a line means the same or
// is refused; help and errors are of all.
std::variant<Options, Usage> parse_options(const std::vector<std::string>& arguments) {
    std::variant<Options, Usage> parsed = parse(arguments, Commands::UntilNamed);
    return std::holds_alternative<Options>(parsed) ? parsed : parse(arguments, Commands::All);
}

}  // namespace muster::cli
