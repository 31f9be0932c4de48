#include "cli/help.h"

#include <algorithm>
#include <iterator>
#include <sstream>

namespace muster::cli {

namespace {

constexpr std::size_t help_width = 80;
constexpr std::size_t description_column = 26;

constexpr std::string_view topic_titles[] = {"Membership",     "Inviting and evicting hosts",
                                             "Services",       "Events and queries",
                                             "Sharding",       "Leader election",
                                             "Locks and jobs", "Hooks",
                                             "Diagnostics",    "Agent and encryption"};

constexpr std::string_view help_summary = "Show a command's options and examples";

// Wraps each line of `text` at word boundaries. The first line is assumed to start at `indent`.
std::string wrapped(std::string_view text, std::size_t indent = 0) {
    std::string result;
    std::istringstream lines{std::string(text)};
    for (std::string line; std::getline(lines, line); result += '\n') {
        std::istringstream words(line);
        std::size_t column = indent;
        for (std::string word; words >> word; column += word.size()) {
            if (column > indent && column + 1 + word.size() > help_width) {
                result += '\n' + std::string(indent, ' ');
                column = indent;
            } else if (column > indent) {
                result += ' ';
                ++column;
            }
            result += word;
        }
    }
    return result;
}

std::string help_entry(std::string_view term, std::string_view description) {
    std::string entry = "  " + std::string(term);
    if (entry.size() + 2 > description_column)
        entry += '\n' + std::string(description_column, ' ');
    else
        entry.resize(description_column, ' ');
    return entry + wrapped(description, description_column);
}

std::string help_section(std::string_view title, const std::string& entries) {
    return entries.empty() ? "" : "\n" + std::string(title) + ":\n" + entries;
}

// Returns "--ring NAME", "--all" or "KEY...".
std::string flag_term(const Flag& flag) {
    std::string term(flag.name);
    if (!flag.name.empty() && !flag.placeholder.empty())
        term += ' ';
    term += flag.placeholder;
    return flag.name.empty() && flag.is_repeatable ? term + "..." : term;
}

std::string flag_entries(const FlagSet& flags, bool arguments) {
    std::string entries;
    for (const Flag& flag : flags.all())
        if (flag.name.empty() == arguments && !flag.is_hidden)
            entries += help_entry(flag_term(flag), flag.help);
    return entries;
}

std::string example_entries(std::string_view examples) {
    std::string entries;
    std::istringstream lines{std::string(examples)};
    for (std::string line; std::getline(lines, line);)
        entries += "  muster " + line + "\n";
    return entries;
}

std::string usage_line(const CommandSpec& spec, const FlagSet& flags) {
    std::string line = "muster " + std::string(spec.name) + " [OPTIONS]";
    for (const Flag& flag : flags.all()) {
        // A user's command follows `--`, so that its own options are not taken for ours.
        const std::string term = flag.placeholder == "CMD" ? "-- CMD [ARG...]" : flag_term(flag);
        if (flag.is_required)
            line += " " + term;
        else if (flag.name.empty())
            line += " [" + term + "]";
    }
    return line + "\n";
}

std::string overview(const CommandTable& table, const FlagSet& global_flags) {
    std::string text =
        "Usage: muster [OPTIONS] COMMAND [ARG...]\n\n"
        "Inspect and control a muster cluster through its local agent.\n";
    for (std::size_t topic = 0; topic < std::size(topic_titles); ++topic) {
        std::string entries;
        for (const CommandSpec& spec : table.all())
            if (spec.parent().empty() && spec.topic == static_cast<Topic>(topic))
                entries += help_entry(spec.name, spec.summary);
        text += help_section(topic_titles[topic], entries);
    }
    text += help_section("Help", help_entry("help", help_summary));
    text += help_section("Options", flag_entries(global_flags, /*arguments=*/false) +
                                        help_entry("-v, --version", "print the version") +
                                        help_entry("-h, --help", "print this help"));
    text += help_section("Examples", example_entries("members --tag role=web\nhelp ring owners"));
    return text +
           "\nExit codes: 0 success or yes, 1 error, 2 usage error, 3 timed out, 4 no.\n"
           "Run 'muster help COMMAND' for a command's options, or see muster(1).\n";
}

// The parser handles `help` itself, so that command is not in the table.
std::string help_about_help() {
    return "Usage: muster help [COMMAND...]\n\n" + std::string(help_summary) + ".\n" +
           help_section("Arguments",
                        help_entry("COMMAND...",
                                   "a command and its subcommand (default: the common commands)")) +
           help_section("Options", help_entry("--all", "list all commands")) +
           help_section("Examples", example_entries("help members\nhelp ring owners"));
}

}  // namespace

std::string short_help(const CommandTable& table, const FlagSet& global_flags) {
    std::string entries;
    for (const char* name : {"members", "leader", "doctor", "tags", "hooks", "event", "ring",
                             "services", "lock", "init", "invite", "enrol"}) {
        for (const CommandSpec& spec : table.all())
            if (spec.name == name)
                entries += help_entry(spec.name, spec.summary);
    }
    std::string options = "Options:";
    for (const Flag& flag : global_flags.all())
        options += flag.is_hidden ? "" : " " + std::string(flag.name);
    return "Usage: muster [OPTIONS] COMMAND [ARG...]\n" + help_section("Common commands", entries) +
           "\n" + wrapped(options + " --version --help") +
           "The agent reads /etc/muster/musterd.toml. Its socket is /run/muster/muster.sock.\n"
           "Run 'muster help --all' for all commands, or 'muster help COMMAND' for one.\n";
}

std::string help_text(const CommandTable& table, const FlagSet& global_flags,
                      std::string_view command) {
    if (command == "help")
        return help_about_help();
    const auto spec = std::ranges::find(table.all(), command, &CommandSpec::name);
    if (spec == table.all().end())
        return overview(table, global_flags);
    std::string subcommands;
    for (const CommandSpec& each : table.all())
        if (each.parent() == command)
            subcommands += help_entry(each.word(), each.summary);
    FlagSet flags;
    const std::unique_ptr<Command> instance = spec->make != nullptr ? spec->make() : nullptr;
    std::string text = "Usage: ";
    if (instance != nullptr) {
        instance->declare(flags);
        text += usage_line(*spec, flags) + (subcommands.empty() ? "" : "       ");
    }
    if (!subcommands.empty())
        text += "muster " + std::string(command) + " COMMAND [OPTIONS]\n";
    text += "\n" + wrapped(std::string(spec->summary) + ".");
    if (!spec->details.empty())
        text += "\n" + wrapped(spec->details);
    return text + help_section("Commands", subcommands) +
           help_section("Arguments", flag_entries(flags, /*arguments=*/true)) +
           help_section("Options", flag_entries(flags, /*arguments=*/false)) +
           help_section("Examples", example_entries(spec->examples)) +
           "\nRun 'muster --help' for the options that all commands accept.\n";
}

}  // namespace muster::cli
