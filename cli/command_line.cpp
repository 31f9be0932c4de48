#include "cli/command_line.h"

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <algorithm>
#include <cstdlib>
#include <list>
#include <set>
#include <utility>

#include "agent/platform/format/escape.h"
#include "agent/platform/format/filter_warnings.h"
#include "agent/platform/format/suggest.h"
#include "agent/platform/format/typography.h"
#include "cli/help.h"

namespace muster::cli {

namespace {

// CLI11 reads `[a,b]` as a list, even after `--`, and `++` as the end of a subcommand. This suffix,
// which no argument can contain, turns them into ordinary text.
constexpr char literal_mark = '\0';

std::string unmarked(std::string text) {
    if (text.ends_with(literal_mark))
        text.pop_back();
    return text;
}

// One level of the command line: the program itself, a command or a subcommand.
struct Level {
    const CommandSpec* spec = nullptr;  // null for the program itself
    std::unique_ptr<Command> command = {};
    CLI::App* app = nullptr;
    FlagSet flags = {};
    std::vector<CLI::Option*> options = {};  // one for each flag

    std::string_view name() const { return spec != nullptr ? spec->name : ""; }
};

bool has_member_option(const Level& level) {
    return std::ranges::any_of(level.flags.all(),
                               [](const Flag& flag) { return flag.name == "--member"; });
}

// CLI11 only sorts the arguments. Conversions and checks follow in apply_flags(). CLI11 would run
// them before --help and split_at_separator(), and cannot give an argument a name like KEY=VALUE.
void bind_flags(Level& level) {
    bool has_member = has_member_option(level);
    for (const Flag& flag : level.flags.all()) {
        std::string name = flag.name.empty() ? "arg" + std::to_string(level.options.size())
                                             : std::string(flag.name);
        if (flag.name.empty() && flag.placeholder == "MEMBER" && !std::exchange(has_member, true))
            name += ",--member";  // as in the commands where a member is optional
        if (!flag.alias.empty())
            name.append(",").append(flag.alias);
        CLI::Option* option = flag.toggle != nullptr ? level.app->add_flag(name, *flag.toggle)
                                                     : level.app->add_option(name);
        if (flag.toggle == nullptr && !flag.name.empty())
            option->take_all();
        else if (flag.is_repeatable)
            option->expected(1, -1)->allow_extra_args();
        level.options.push_back(option);
    }
}

// Stores the values of one flag.
Result<void> apply_values(const Flag& flag, const std::vector<std::string>& values,
                          const std::vector<std::string>& arguments) {
    const std::string label(flag.label());
    if (values.size() > 1 && !flag.is_repeatable)
        return Error{label + " can be given only once"};
    // CLI11 takes whatever follows an option as its value, even another option.
    for (const std::string_view name : {flag.name, flag.alias}) {
        if (auto result = format::check_has_value(arguments, std::string(name), values);
            !result && !name.empty()) {
            return result;
        }
    }
    for (const std::string& value : values) {
        const std::string text = unmarked(value);
        std::string error;
        for (const Check& check : flag.checks)
            error = error.empty() ? check(text) : error;
        error = error.empty() ? flag.assign(text) : error;
        if (!error.empty())
            return Error{error.insert(0, label + ": ")};
    }
    return {};
}

// In `COMMAND NAME -- CMD`, CLI11 fills NAME and CMD in order and ignores where `--` stands. This
// gives CMD exactly the words after it, so that a missing NAME cannot take the program's name and a
// stray word is never executed.
Result<void> split_at_separator(const std::deque<Flag>& flags,
                                const std::vector<std::string>& arguments,
                                std::vector<std::vector<std::string>>& values) {
    std::vector<std::size_t> positions;
    for (std::size_t i = 0; i < flags.size(); ++i)
        if (flags[i].name.empty())
            positions.push_back(i);
    if (positions.size() != 2 || flags[positions[1]].placeholder != "CMD")
        return {};
    std::vector<std::string>& name = values[positions[0]];
    std::vector<std::string>& command = values[positions[1]];
    const auto separator = std::ranges::find(arguments, "--");
    const auto words_after = separator == arguments.end()
                                 ? 0
                                 : static_cast<std::size_t>(arguments.end() - separator - 1);
    if (command.size() > words_after) {
        return Error{"unexpected argument '" + unmarked(command.front()) +
                     "'; a command must follow --"};
    }
    if (command.size() < words_after) {
        command.insert_range(command.begin(), name);
        name.clear();
    }
    return {};
}

Result<void> apply_flags(const Level& level, const std::vector<std::string>& arguments) {
    const std::deque<Flag>& flags = level.flags.all();
    std::vector<std::vector<std::string>> values;
    values.reserve(flags.size());
    for (const CLI::Option* option : level.options)
        values.push_back(option->results());
    if (auto result = split_at_separator(flags, arguments, values); !result)
        return result;
    std::set<std::string_view> given;
    for (std::size_t i = 0; i < flags.size(); ++i) {
        if (values[i].empty())
            continue;
        given.insert(flags[i].label());
        if (flags[i].toggle != nullptr)
            continue;
        if (auto result = apply_values(flags[i], values[i], arguments); !result)
            return result;
    }
    for (const Flag& flag : flags) {
        std::string label(flag.label());
        if (!given.contains(label)) {
            if (flag.is_required)
                return Error{label + " is required"};
            continue;
        }
        for (const std::string_view other : flag.needed)
            if (!given.contains(other))
                return Error{label.append(" requires ").append(other)};
        for (const std::string_view other : flag.excluded)
            if (given.contains(other))
                return Error{label.append(" cannot be combined with ").append(other)};
    }
    return {};
}

void add_warnings(const Level& level, std::vector<std::string>& warnings) {
    const std::deque<Flag>& flags = level.flags.all();
    for (std::size_t i = 0; i < flags.size(); ++i) {
        const Check caution =
            flags[i].placeholder == "EVENTS" ? Check(format::event_list_warning) : flags[i].caution;
        for (const std::string& value : level.options[i]->results()) {
            const std::string warning = caution ? caution(unmarked(value)) : "";
            if (!warning.empty())
                warnings.push_back(std::string(flags[i].label()) + ": " + warning);
        }
    }
}

std::string with_suggestion(std::string error, const std::string& word,
                            const std::vector<std::string>& known) {
    const std::string closest = format::closest_match(word, known);
    return closest.empty() ? error : error.append("; did you mean '" + closest + "'?");
}

// Returns a hint for a word that other tools use as a command, or an empty string.
std::string hint_for_guess(std::string_view parent, const std::string& word) {
    struct Guess {
        std::string_view parent;
        std::string_view word;
        const char* hint;
    };
    static constexpr Guess guesses[] = {
        {"", "status", "'muster info' for this agent, or 'muster members' for the cluster"},
        {"", "health", "'muster doctor'"},
        {"", "nodes", "'muster members'"},
        {"", "peers", "'muster members'"},
        {"", "list", "'muster members'"},
        {"", "logs", "'muster monitor' for the agent's log, or 'muster history' for past changes"},
        {"", "log", "'muster monitor'"},
        {"", "agent", "'musterd'"},
        {"", "undrain", "'muster drain off'"},
        {"members", "list", "'muster members'"},
        {"", "exec", "'muster query' with a hook on each host, or 'muster run' for the leader"},
        {"", "maint", "'muster drain on', or 'muster service drain on' for one instance"},
        {"", "template", "'muster render'"},
        {"", "remove", "'muster force-leave' for a failed member, or 'muster evict'"},
        {"", "events", "'muster watch' or 'muster history', or 'muster event' to send one"},
        {"kv", "set", "'muster kv put'"},
        {"service", "list", "'muster services'"}};
    for (const Guess& guess : guesses)
        if (guess.parent == parent && guess.word == (word == "ls" ? "list" : word))
            return std::string("; use ") + guess.hint;
    return {};
}

std::string unknown_command(const CommandTable& table, std::string_view parent,
                            const std::string& word) {
    const std::string error = "unknown command '" + word + "'";
    if (const std::string hint = hint_for_guess(parent, word); !hint.empty())
        return error + hint;
    std::vector<std::string> known;
    if (parent.empty())
        known.emplace_back("help");
    for (const CommandSpec& spec : table.all())
        if (spec.parent() == parent)
            known.emplace_back(spec.word());
    return with_suggestion(error, word, known);
}

Usage usage_error(std::string_view command, const std::string& error) {
    const std::string path = command.empty() ? "" : " " + std::string(command);
    return {ExitStatus::Usage,
            fmt::format("muster: {} (see muster{} --help)\n", format::printable(error), path)};
}

class Parser {
public:
    Parser(const CommandTable& table, const std::vector<std::string>& arguments)
        : table_(table), arguments_(arguments) {
        Level& root = levels_.emplace_back();
        root.app = &app_;
        options_.declare(root.flags);
        bind_flags(root);
        app_.add_flag("-v,--version", version_);
        app_.fallthrough()->require_subcommand(0, 1);  // subcommands inherit both
        if (is_mentioned("help")) {
            CLI::App* const help = app_.add_subcommand("help");
            help->add_option("command", help_words_);
            help->add_flag("--all", helps_all_);
        }
        // Declaring every command would take longer than the request to the agent.
        for (const CommandSpec& spec : table.all())
            if (is_mentioned(spec.word()) || (!spec.alias.empty() && is_mentioned(spec.alias)))
                declare(spec);
    }

    std::variant<Invocation, Usage> parse();

private:
    bool is_mentioned(std::string_view word) const {
        return std::ranges::contains(arguments_, word);
    }
    bool is_help_command() const { return is_mentioned("help") && app_.got_subcommand("help"); }
    void declare(const CommandSpec& spec);
    // Returns the innermost level that the arguments have reached.
    Level& selected();
    std::string unexpected(const Level& level, const std::string& argument) const;
    Usage help(ExitStatus status, std::string_view command) const;
    Usage help_command() const;

    const CommandTable& table_;
    const std::vector<std::string>& arguments_;
    CLI::App app_;
    std::list<Level> levels_;  // parents first
    GlobalOptions options_;
    bool version_ = false;
    std::vector<std::string> help_words_;
    bool helps_all_ = false;
};

void Parser::declare(const CommandSpec& spec) {
    const auto parent = std::ranges::find_if(
        levels_, [&](const Level& level) { return level.name() == spec.parent(); });
    if (parent == levels_.end())
        return;
    Level& level = levels_.emplace_back();
    level.spec = &spec;
    level.app = parent->app->add_subcommand(std::string(spec.word()));
    if (!spec.alias.empty())
        level.app->alias(std::string(spec.alias));
    if (spec.make != nullptr) {
        level.command = spec.make();
        level.command->declare(level.flags);
        bind_flags(level);
    }
}

Level& Parser::selected() {
    Level* innermost = &levels_.front();
    for (Level& level : levels_)
        if (level.app->parsed())
            innermost = &level;
    return *innermost;
}

std::string Parser::unexpected(const Level& level, const std::string& argument) const {
    if (const std::string name = format::option_name(argument); !name.empty()) {
        std::vector<std::string> known{"--help", "--version"};
        for (const Level* each : {&level, &levels_.front()})
            for (const Flag& flag : each->flags.all())
                known.emplace_back(flag.name);
        return with_suggestion("unknown option '" + name + "'", name, known);
    }
    const auto is_child = [&](const CommandSpec& spec) { return spec.parent() == level.name(); };
    if (std::ranges::any_of(table_.all(), is_child))
        return unknown_command(table_, level.name(), argument);
    const std::string hint = hint_for_guess(level.name(), argument);
    return fmt::format(
        "unexpected argument '{}'{}", argument,
        hint.empty() && has_member_option(level) ? "; for a member, use --member" : hint);
}

Usage Parser::help(ExitStatus status, std::string_view command) const {
    if (status == ExitStatus::Usage && command.empty())
        return {status, short_help(table_, levels_.front().flags)};
    return {status, help_text(table_, levels_.front().flags, command)};
}

Usage Parser::help_command() const {
    if (help_words_.empty() && !helps_all_)
        return {ExitStatus::Done, short_help(table_, levels_.front().flags)};
    if (help_words_.size() == 1 && help_words_.front() == "help")
        return help(ExitStatus::Done, "help");
    std::string name;
    for (const std::string& word : help_words_) {
        const auto is_named = [&](const CommandSpec& spec) {
            return spec.parent() == name && spec.is_called(word);
        };
        const auto spec = std::ranges::find_if(table_.all(), is_named);
        if (spec == table_.all().end())
            return usage_error(name, unknown_command(table_, name, unmarked(word)));
        name = spec->name;
    }
    return help(ExitStatus::Done, name);
}

std::variant<Invocation, Usage> Parser::parse() {
    std::vector<std::string> reversed(arguments_.rbegin(), arguments_.rend());
    for (std::string& argument : reversed)
        if (argument == "++" || (argument.starts_with('[') && argument.ends_with(']')))
            argument += literal_mark;
    try {
        app_.parse(std::move(reversed));
    } catch (const CLI::CallForHelp&) {
        return help(ExitStatus::Done, is_help_command() ? "help" : selected().name());
    } catch (const CLI::ExtrasError&) {
        std::vector<std::string> rest = app_.remaining(/*recurse=*/true);
        std::erase(rest, "--");
        return usage_error(selected().name(),
                           unexpected(selected(), rest.empty() ? "--" : unmarked(rest.front())));
    } catch (const CLI::ArgumentMismatch&) {
        return usage_error(selected().name(), arguments_.back() + " needs a value");
    } catch (const CLI::ParseError& error) {
        return usage_error(selected().name(), error.what());
    }
    if (is_help_command())
        return help_command();
    Level& level = selected();
    for (const Level& each : levels_) {
        const auto result = each.app->parsed() ? apply_flags(each, arguments_) : Result<void>();
        if (!result)
            return usage_error(level.name(), result.error().text);
    }
    if (version_) {
        return parse_command_line(table_,
                                  {"version", "--format", options_.json() ? "json" : "text"});
    }
    if (level.command == nullptr)
        return help(ExitStatus::Usage, level.name());
    if (const Result<void> valid = level.command->validate(options_.json()); !valid)
        return usage_error(level.name(), valid.error().text);
    // Everyone on the host can see a token on a command line.
    const char* const token = std::getenv("MUSTER_RPC_AUTH");  // NOLINT(concurrency-mt-unsafe)
    if (token != nullptr && app_.count("--rpc-auth") == 0)
        options_.rpc_auth = token;
    Invocation invocation{options_, std::move(level.command)};
    add_warnings(level, invocation.warnings);
    return invocation;
}

}  // namespace

void GlobalOptions::declare(FlagSet& flags) {
    flags.option("--api", "PATH", api,
                 "the agent's socket (if omitted or empty: $MUSTER_API, or musterd's default)");
    flags
        .option(
            "--rpc-addr", "HOST:PORT", rpc_addr,
            "connect over TCP instead, to musterd's rpc_addr or to a Serf agent (ignored if empty)")
        .excludes("--api");
    flags.option("--rpc-auth", "TOKEN", rpc_auth,
                 "the token for --rpc-addr (default: $MUSTER_RPC_AUTH)");
    flags.option("--format", "text|json", format, "output format (default: text)")
        .one_of({"text", "json"});
    flags.toggle("--json", json_flag, "the same as --format json").excludes("--format");
}

std::variant<Invocation, Usage> parse_command_line(const CommandTable& table,
                                                   const std::vector<std::string>& arguments) {
    std::variant<Invocation, Usage> parsed = Parser(table, arguments).parse();
    for (const std::string& advice : format::typography_advice(arguments))
        if (auto* invocation = std::get_if<Invocation>(&parsed))
            invocation->warnings.push_back(advice);
        else if (auto& usage = std::get<Usage>(parsed); usage.status != ExitStatus::Done)
            usage.text += "muster: " + advice + "\n";
    return parsed;
}

}  // namespace muster::cli
