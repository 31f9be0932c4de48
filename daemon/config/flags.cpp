#include "daemon/config/flags.h"

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <algorithm>

#include "agent/format/suggest.h"

namespace muster {

namespace {

// Returns the error for an unrecognized argument, with a suggestion if there is one.
std::string unknown_argument_error(const std::string& argument,
                                   const std::vector<Option>& options) {
    if (argument.substr(0, 2) != "--")
        return "unexpected argument '" + argument + "' (see --help)";
    const std::string flag = argument.substr(0, argument.find('='));
    std::vector<std::string> flags{"--config",   "--validate", "--version", "--help",
                                   "--scenario", "--nodes",    "--seed",    "--format"};
    for (const Option& option : options) {
        if (option.has_flag()) {
            flags.push_back(option.flag());
        } else if (option.flag() == flag) {
            return "there is no flag " + flag + " (set " + option.full_key() + " in the file, or " +
                   option.variable() + ")";
        }
    }
    const std::string suggestion = format::closest_match(flag, flags);
    return "unknown flag " + flag +
           (suggestion.empty() ? " (see --help)" : " (did you mean " + suggestion + "?)");
}

// Returns the error for an empty flag value, which usually comes from an unset shell variable.
// Ignoring the flag would start an agent without its configuration, keys or label.
std::string empty_value_error(const std::string& flag) {
    return flag + " has no value (is a variable empty?)";
}

// `rehearse` also accepts all other flags. They define the configuration to simulate.
CLI::App* add_rehearse_command(CLI::App& app, RehearseFlags& rehearse_flags, std::string& format) {
    CLI::App* const command = app.add_subcommand(
        "rehearse", "run this configuration as a cluster in a simulator, and say how it does");
    command->fallthrough();
    command->set_help_flag();
    command->get_formatter()->column_width(32);
    command
        ->add_option("--scenario", rehearse_flags.scenario,
                     "what goes wrong; a wrong one lists them")
        ->option_text("NAME");
    command->add_option("--nodes", rehearse_flags.nodes, "how many members, 3 to 2000 (500)")
        ->option_text("N")
        ->check(format::whole_number_error);
    command
        ->add_option("--seed", rehearse_flags.seed,
                     "of all chance: the same gives the same run (1)")
        ->option_text("S")
        ->check(format::whole_number_error);
    command->add_option("--format", format, "how the report is written (text)")
        ->option_text("text|json")
        ->check(CLI::IsMember({"text", "json"}));
    return command;
}

CLI::App* add_import_command(CLI::App& app, std::vector<std::string>& files) {
    CLI::App* const command = app.add_subcommand(
        "import-serf", "print a Serf agent's JSON configuration as one for musterd");
    command->fallthrough();
    command->set_help_flag();
    command->add_option("files", files, "the JSON files, in Serf's order; - is standard input")
        ->option_text("FILE...");
    return command;
}

}  // namespace

FlagValues read_flags(const std::vector<std::string>& arguments,
                      const std::vector<Option>& options) {
    FlagValues out;
    CLI::App app{"The muster agent: joins a cluster, and knows who is in it.", "musterd"};
    app.allow_extras();
    app.get_formatter()->column_width(32);
    std::vector<std::vector<std::string>> values(options.size());
    bool help = false;
    app.set_help_flag();
    const CLI::Option* const config_flag =
        app.add_option("--config", out.config, "the TOML file; its keys are the flags' words")
            ->option_text("FILE");
    std::vector<CLI::Option*> flags(options.size(), nullptr);
    for (std::size_t i = 0; i < options.size(); ++i) {
        const Option& option = options[i];
        if (!option.has_flag())
            continue;
        const std::string text(option.help);
        if (option.value.kind == ValueKind::Switch) {
            flags[i] = app.add_flag(option.flag(), text);
            continue;
        }
        const bool repeatable =
            option.value.kind == ValueKind::List || option.value.kind == ValueKind::Pairs;
        flags[i] = app.add_option(option.flag(), values[i], text)
                       ->option_text(option.argument)
                       ->expected(1)
                       ->allow_extra_args(false)
                       ->multi_option_policy(repeatable ? CLI::MultiOptionPolicy::TakeAll
                                                        : CLI::MultiOptionPolicy::TakeLast);
    }
    app.add_flag("--validate", out.validate, "check the configuration, and stop");
    app.add_flag("--version", out.version, "print the version, and stop");
    app.add_flag("--help,-h", help, "print this, and stop");
    RehearseFlags rehearse_flags;
    std::string format;
    const CLI::App* const rehearse = add_rehearse_command(app, rehearse_flags, format);
    const CLI::App* const import_command = add_import_command(app, out.serf_files);
    app.require_subcommand(0, 1);
    app.footer(
        "Every flag has a key of the same words in the file (--rpc-addr: rpc_addr) and a\n"
        "variable (MUSTER_RPC_ADDR). The flag wins over the variable, and that over the "
        "file.");
    try {
        std::vector<std::string> reversed(arguments.rbegin(), arguments.rend());
        app.parse(reversed);
    } catch (const CLI::ParseError& error) {
        out.errors.push_back(std::string(error.what()) + " (see --help)");
        return out;
    }
    if (config_flag->count() > 0 && out.config.empty())
        out.errors.push_back(empty_value_error("--config"));
    if (rehearse->parsed()) {
        rehearse_flags.json = format == "json";
        out.rehearsal = rehearse_flags;
    }
    if (import_command->parsed() && out.serf_files.empty() && !help)
        out.errors.emplace_back("import-serf: name the JSON files to read (see --help)");
    if (help)
        out.help = rehearse->parsed()         ? rehearse->help()
                   : import_command->parsed() ? import_command->help()
                                              : app.help();
    for (const std::string& argument : app.remaining(/*recurse=*/true))
        out.errors.push_back(unknown_argument_error(argument, options));
    for (std::size_t i = 0; i < options.size(); ++i) {
        if (flags[i] == nullptr || flags[i]->count() == 0)
            continue;
        if (options[i].value.kind == ValueKind::Switch)
            values[i] = {"true"};
        std::string error = format::missing_value_error(arguments, options[i].flag(), values[i]);
        if (error.empty() && std::count(values[i].begin(), values[i].end(), "") > 0)
            error = empty_value_error(options[i].flag());
        if (!error.empty())
            out.errors.push_back(std::move(error));
        out.values.push_back({&options[i], std::move(values[i]), {Source::Flag, {}, 0}});
    }
    return out;
}

}  // namespace muster
