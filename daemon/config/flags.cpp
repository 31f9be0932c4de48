#include "daemon/config/flags.h"

#include <fmt/format.h>
#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <algorithm>

#include "agent/platform/format/input.h"
#include "agent/platform/format/suggest.h"
#include "agent/platform/format/typography.h"
#include "daemon/config/flag_hints.h"
#include "daemon/config/help.h"

namespace muster {

namespace {

// Returns the error for an unrecognized argument, with a suggestion if there is one.
std::string unknown_argument_error(const std::string& argument,
                                   const std::vector<Option>& options) {
    if (argument == "agent")
        return "unexpected argument 'agent' (musterd is the agent, so omit it)";
    const std::string written = format::option_name(argument);
    if (written.empty())
        return "unexpected argument '" + argument + "' (see --help)";
    // Serf and Consul write long flags with one dash.
    const std::string flag = written.starts_with("--") ? written : "-" + written;
    if (const std::string_view hint = foreign_flag_hint(flag.substr(2)); !hint.empty())
        return fmt::format("unknown flag {} ({})", written, hint);
    std::vector<std::string> flags{"--config",   "--validate", "--version", "--help",
                                   "--scenario", "--nodes",    "--seed",    "--format"};
    for (const Option& option : options) {
        if (option.has_flag()) {
            flags.push_back(option.flag());
        } else if (option.flag() == flag) {
            return fmt::format("there is no flag {} (set {} in the file, or {})", written,
                               option.full_key(), option.variable());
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
        if (const std::string advice = format::dash_advice(argument); !advice.empty()) {
            errors.push_back(advice);
            may_be_value = !argument.contains('=');
            continue;
        }
        // CLI11 reads -http-port as -h followed by -ttp-port.
        if (!format::option_name(argument).empty() &&
            std::ranges::count(arguments, "-h" + argument.substr(1)) > 0) {
            argument.insert(1, "h");
        }
        const std::string flag = format::option_name(argument);
        if (is_import && !flag.empty())
            errors.push_back("unknown flag " + flag + " (put Serf's flags after --)");
        else if (!may_be_value || !flag.empty())
            errors.push_back(unknown_argument_error(argument, options));
        may_be_value = !flag.empty() && flag == argument;
    }
    return errors;
}

// Returns the error for an empty flag value, which usually comes from an unset shell variable.
// Ignoring the flag would start an agent without its configuration, keys or label.
std::string empty_value_error(const std::string& flag) {
    return flag + " has no value (check for an empty shell variable)";
}

// Explains a CLI::ArgumentMismatch: a single flag was repeated, or the last flag has no value.
std::string mismatch_error(const CLI::App& rehearse, const std::string& last_argument) {
    for (const CLI::App* command : {rehearse.get_parent(), &rehearse}) {
        for (const CLI::Option* flag : command->get_options()) {
            if (flag->count() > 1 &&
                flag->get_multi_option_policy() == CLI::MultiOptionPolicy::Throw) {
                return flag->get_name() + " can be given only once";
            }
        }
    }
    return format::option_name(last_argument) + " requires a value";
}

std::string parse_error_text(const CLI::ParseError& error) {
    std::string text = error.what();
    const std::size_t flag = text.find("--");
    if (dynamic_cast<const CLI::ConversionError*>(&error) != nullptr && flag != std::string::npos)
        text.replace(0, flag, "invalid value: ");
    return text;
}

// A CLI11 transformer that turns the value of --format into a boolean.
std::string is_json_format(const std::string& text) {
    const std::string word = format::keyword(text);
    if (word != "text" && word != "json")
        throw CLI::ValidationError("must be text or json, got '" + text + "'");
    return word == "json" ? "true" : "false";
}

// `rehearse` also accepts all other flags. They define the configuration to simulate.
CLI::App* add_rehearse_command(CLI::App& app, RehearseFlags& flags) {
    CLI::App* const command = app.add_subcommand("rehearse");
    command->add_option("--scenario", flags.scenario);
    command->add_option("--nodes", flags.nodes)->check(format::whole_number_error);
    command->add_option("--seed", flags.seed)->check(format::whole_number_error);
    command->add_option("--format", flags.json)->transform(is_json_format);
    return command;
}

}  // namespace

FlagValues read_flags(const std::vector<std::string>& arguments,
                      const std::vector<Option>& options) {
    FlagValues out;
    CLI::App app{"", "musterd"};
    app.allow_extras()->fallthrough()->set_help_flag();  // subcommands inherit all three
    std::vector<std::vector<std::string>> values(options.size());
    bool help = false;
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
    app.add_flag("--run-hooks", out.run_hooks);
    app.add_flag("--version", out.version);
    app.add_flag("--help,-h", help);
    RehearseFlags rehearse_flags;
    const CLI::App* const rehearse = add_rehearse_command(app, rehearse_flags);
    // In `import-serf ... -- ARGUMENTS`, the arguments are Serf's, and CLI11 must not see them.
    const auto own_end =
        std::find(std::ranges::find(arguments, "import-serf"), arguments.end(), "--");
    SerfSources serf_sources;
    if (own_end != arguments.end())
        serf_sources.command_line.assign(own_end + 1, arguments.end());
    CLI::App* const import_command = app.add_subcommand("import-serf");
    import_command->add_option("files", serf_sources.paths);
    CLI::App* const consul_command = app.add_subcommand("import-consul");
    consul_command->add_option("files", out.consul_paths);
    CLI::App* const restore_command = app.add_subcommand("restore");
    restore_command->add_option("file", out.backup_path);
    app.require_subcommand(0, 1);
    try {
        std::vector<std::string> reversed(std::make_reverse_iterator(own_end), arguments.rend());
        app.parse(reversed);
    } catch (const CLI::ArgumentMismatch&) {
        out.errors.push_back(mismatch_error(*rehearse, *std::prev(own_end)) + " (see --help)");
        return out;
    } catch (const CLI::ParseError& error) {
        out.errors.push_back(parse_error_text(error) + " (see --help)");
        return out;
    }
    if (config_flag->count() > 0 && out.config.empty())
        out.errors.push_back(empty_value_error("--config"));
    if (rehearse->parsed()) {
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
    if (consul_command->parsed() && out.consul_paths.empty() && !help)
        out.errors.emplace_back("import-consul requires a file, a directory or - (see --help)");
    if (restore_command->parsed() && out.backup_path.empty() && !help)
        out.errors.emplace_back("restore requires a file of `muster backup` (see --help)");
    if (restore_command->parsed() && out.validate)
        out.errors.emplace_back("restore and --validate cannot be combined");
    if (help) {
        out.help = rehearse->parsed()          ? rehearse_help()
                   : import_command->parsed()  ? import_serf_help()
                   : consul_command->parsed()  ? import_consul_help()
                   : restore_command->parsed() ? restore_help()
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
        if (auto result = format::check_has_value(arguments, options[i].flag(), values[i]); !result)
            out.errors.push_back(result.error().text);
        else if (std::ranges::count(values[i], "") > 0)
            out.errors.push_back(empty_value_error(options[i].flag()));
        out.values.push_back({&options[i], std::move(values[i]), {Source::Flag, {}, 0}});
    }
    return out;
}

}  // namespace muster
