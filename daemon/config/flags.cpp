#include "daemon/config/flags.h"

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <algorithm>

#include "agent/format/input.h"
#include "agent/format/suggest.h"
#include "daemon/config/flag_hints.h"
#include "daemon/config/help.h"

namespace muster {

namespace {

bool is_flag(const std::string& argument) {
    return argument.size() > 1 && argument.front() == '-';
}

// Returns the error for an unrecognized argument, with a suggestion if there is one.
std::string unknown_argument_error(const std::string& argument,
                                   const std::vector<Option>& options) {
    if (argument == "agent")
        return "unexpected argument 'agent' (musterd is the agent, so omit it)";
    if (!is_flag(argument))
        return "unexpected argument '" + argument + "' (see --help)";
    // Serf and Consul write long flags with one dash.
    const std::string written = argument.substr(0, argument.find('='));
    const std::string flag = written.starts_with("--") ? written : "-" + written;
    if (const std::string_view hint = foreign_flag_hint(flag.substr(2)); !hint.empty())
        return "unknown flag " + written + " (" + std::string(hint) + ")";
    std::vector<std::string> flags{"--config",   "--validate", "--version", "--help",
                                   "--scenario", "--nodes",    "--seed",    "--format"};
    for (const Option& option : options) {
        if (option.has_flag()) {
            flags.push_back(option.flag());
        } else if (option.flag() == flag) {
            return "there is no flag " + written + " (set " + option.full_key() +
                   " in the file, or " + option.variable() + ")";
        }
    }
    const std::string suggestion = format::closest_match(flag, flags);
    return "unknown flag " + written +
           (suggestion.empty() ? " (see --help)" : " (did you mean " + suggestion + "?)");
}

// Returns the errors for the arguments that CLI11 did not recognize. A word that follows an unknown
// flag is probably its value. It is not quoted, because it may be a secret.
std::vector<std::string> unknown_argument_errors(const std::vector<std::string>& unknown,
                                                 const std::vector<std::string>& arguments,
                                                 const std::vector<Option>& options,
                                                 bool is_import) {
    std::vector<std::string> errors;
    bool may_be_value = false;
    for (std::string argument : unknown) {
        // CLI11 reads -http-port as -h followed by -ttp-port.
        if (is_flag(argument) &&
            std::count(arguments.begin(), arguments.end(), "-h" + argument.substr(1)) > 0) {
            argument.insert(1, "h");
        }
        if (is_import && is_flag(argument)) {
            errors.push_back("unknown flag " + argument.substr(0, argument.find('=')) +
                             " (put Serf's flags after --)");
        } else if (!may_be_value || is_flag(argument)) {
            errors.push_back(unknown_argument_error(argument, options));
        }
        may_be_value = is_flag(argument) && argument.find('=') == std::string::npos;
    }
    return errors;
}

// Returns the error for an empty flag value, which usually comes from an unset shell variable.
// Ignoring the flag would start an agent without its configuration, keys or label.
std::string empty_value_error(const std::string& flag) {
    return flag + " has no value (check for an empty shell variable)";
}

// Rewords the errors in which CLI11 uses its own terms.
std::string parse_error_text(const std::string& text) {
    constexpr std::string_view conversion = "Could not convert: ";
    const std::string flag = text.substr(0, text.find(':'));
    if (text.ends_with(" missing"))
        return flag + " requires a value";
    if (text.starts_with(flag + ": At Most"))
        return flag + " can be given only once";
    if (text.starts_with(conversion))
        return "invalid value: " + text.substr(conversion.size());
    return text;
}

std::string report_format_error(const std::string& text) {
    const std::string word = format::keyword(text);
    return word == "text" || word == "json" ? "" : "must be text or json, got '" + text + "'";
}

// `rehearse` also accepts all other flags. They define the configuration to simulate.
CLI::App* add_rehearse_command(CLI::App& app, RehearseFlags& rehearse_flags, std::string& format) {
    CLI::App* const command = app.add_subcommand("rehearse");
    command->fallthrough();
    command->set_help_flag();
    command->add_option("--scenario", rehearse_flags.scenario);
    command->add_option("--nodes", rehearse_flags.nodes)->check(format::whole_number_error);
    command->add_option("--seed", rehearse_flags.seed)->check(format::whole_number_error);
    command->add_option("--format", format)->check(report_format_error);
    return command;
}

CLI::App* add_import_command(CLI::App& app, std::vector<std::string>& files) {
    CLI::App* const command = app.add_subcommand("import-serf");
    command->fallthrough();
    command->set_help_flag();
    command->add_option("files", files);
    return command;
}

}  // namespace

FlagValues read_flags(const std::vector<std::string>& arguments,
                      const std::vector<Option>& options) {
    FlagValues out;
    CLI::App app{"", "musterd"};
    app.allow_extras();
    std::vector<std::vector<std::string>> values(options.size());
    bool help = false;
    app.set_help_flag();
    const CLI::Option* const config_flag = app.add_option("--config", out.config);
    std::vector<CLI::Option*> flags(options.size(), nullptr);
    for (std::size_t i = 0; i < options.size(); ++i) {
        const Option& option = options[i];
        if (!option.has_flag())
            continue;
        if (option.value.kind == ValueKind::Switch) {
            flags[i] = app.add_flag(option.flag());
            continue;
        }
        const bool repeatable =
            option.value.kind == ValueKind::List || option.value.kind == ValueKind::Pairs;
        flags[i] = app.add_option(option.flag(), values[i])
                       ->expected(1)
                       ->allow_extra_args(false)
                       ->multi_option_policy(repeatable ? CLI::MultiOptionPolicy::TakeAll
                                                        : CLI::MultiOptionPolicy::TakeLast);
    }
    app.add_flag("--validate", out.validate);
    app.add_flag("--version", out.version);
    app.add_flag("--help,-h", help);
    RehearseFlags rehearse_flags;
    std::string format;
    const CLI::App* const rehearse = add_rehearse_command(app, rehearse_flags, format);
    // In `import-serf ... -- ARGUMENTS`, the arguments are Serf's, and CLI11 must not see them.
    const auto own_end = std::find(std::find(arguments.begin(), arguments.end(), "import-serf"),
                                   arguments.end(), "--");
    SerfSources serf_sources;
    if (own_end != arguments.end())
        serf_sources.command_line.assign(own_end + 1, arguments.end());
    const CLI::App* const import_command = add_import_command(app, serf_sources.paths);
    app.require_subcommand(0, 1);
    try {
        std::vector<std::string> reversed(std::make_reverse_iterator(own_end), arguments.rend());
        app.parse(reversed);
    } catch (const CLI::ParseError& error) {
        out.errors.push_back(parse_error_text(error.what()) + " (see --help)");
        return out;
    }
    if (config_flag->count() > 0 && out.config.empty())
        out.errors.push_back(empty_value_error("--config"));
    if (rehearse->parsed()) {
        rehearse_flags.json = format::keyword(format) == "json";
        out.rehearsal = rehearse_flags;
        for (const std::string flag : {"--nodes", "--seed"}) {
            for (const std::string& text : rehearse->get_option(flag)->results())
                if (std::string warning = format::octal_warning(text); !warning.empty())
                    out.warnings.push_back(warning.insert(0, flag + ": "));
        }
    }
    if (import_command->parsed()) {
        if (serf_sources.paths.empty() && serf_sources.command_line.empty() && !help) {
            out.errors.emplace_back(
                "import-serf requires a file, a directory or Serf's flags after -- (see --help)");
        }
        out.serf_sources = std::move(serf_sources);
    } else if (own_end != arguments.end()) {
        out.errors.emplace_back("unexpected argument '--' (see --help)");
    }
    if (help) {
        out.help = rehearse->parsed()         ? rehearse_help()
                   : import_command->parsed() ? import_serf_help()
                                              : main_help(options);
    }
    for (std::string& error : unknown_argument_errors(app.remaining(/*recurse=*/true), arguments,
                                                      options, import_command->parsed())) {
        out.errors.push_back(std::move(error));
    }
    for (std::size_t i = 0; i < options.size(); ++i) {
        if (flags[i] == nullptr || flags[i]->count() == 0)
            continue;
        if (options[i].value.kind == ValueKind::Switch)
            values[i] = {flags[i]->results().back()};  // "true" unless written as --flag=VALUE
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
