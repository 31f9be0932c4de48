#include "daemon/config/spec_warnings.h"

#include <fmt/format.h>

#include <cerrno>

#include "agent/platform/format/filter_warnings.h"
#include "agent/platform/format/input.h"

namespace muster {

namespace {

// Returns the program that the hook starts, or an empty string if only the shell can tell.
std::string program_of(const hooks::Spec& spec) {
    if (spec.shell) {
        const std::string_view command = format::trim(spec.arguments.back());
        const std::string_view word = command.substr(0, command.find_first_of(" \t\n;&|<>"));
        const bool is_literal = word.find_first_of("$`\\\"'*?[{(") == std::string_view::npos;
        return std::string(word.starts_with('/') && is_literal ? word : "");
    }
    const std::string& name = spec.arguments.front();
    const bool is_relative = !name.starts_with('/') && name.contains('/');
    return is_relative && !spec.directory.empty() ? spec.directory + "/" + name : name;
}

std::string inherited_search_path(const Environment& environment) {
    const char* const inherited = environment.variable("PATH");
    return inherited != nullptr ? inherited : "";
}

// Returns why the program cannot be started, or an empty string if it can or that is unknown.
std::string program_problem(const std::string& program, const std::string& search_path,
                            const Environment& environment) {
    if (program.empty() || !environment.check_program)
        return "";
    const int error = environment.check_program(program, search_path);
    if (error == 0)
        return "";
    if (error == ENOEXEC)
        return "the script '" + program + "' has CRLF line ends (convert it with dos2unix)";
    const char* const problem = error != ENOENT          ? "is not executable"
                                : !program.contains('/') ? "is not in PATH"
                                                         : "does not exist";
    return fmt::format("the program '{}' {}", program, problem);
}

}  // namespace

void warn_about_event_names(const hooks::Spec& spec, std::vector<std::string>& warnings) {
    for (const std::string& filter : hooks::EventSet::split(spec.on_text))
        if (const std::string problem = format::event_list_warning(filter); !problem.empty())
            warnings.push_back(fmt::format("hook '{}': {}", spec.name, problem));
}

void warn_about_regexes(const hooks::Spec& spec, std::vector<std::string>& warnings) {
    const auto add = [&](const std::string& key, const std::string& problem) {
        if (!problem.empty())
            warnings.push_back(fmt::format("hook '{}': {}: {}", spec.name, key, problem));
    };
    add("member", format::member_regex_warning(spec.member));
    for (const auto& [tag, regex] : spec.tags)
        add("tags." + tag, format::wildcard_warning(regex));
}

void warn_about_program(const hooks::Spec& spec, const Environment& environment,
                        std::vector<std::string>& warnings) {
    const auto own = spec.environment.find("PATH");
    const std::string search_path =
        own != spec.environment.end() ? own->second : inherited_search_path(environment);
    const std::string problem = program_problem(program_of(spec), search_path, environment);
    if (!problem.empty())
        warnings.push_back(fmt::format("hook '{}': {}", spec.name, problem));
}

void warn_about_program(const services::Spec& spec, const Environment& environment,
                        std::vector<std::string>& warnings) {
    for (const services::CheckSpec& check : spec.checks) {
        if (!check.needs_process())
            continue;
        const auto own = check.environment.find("PATH");
        const std::string problem = program_problem(
            check.tls ? "curl" : check.arguments.front(),
            own != check.environment.end() ? own->second : inherited_search_path(environment),
            environment);
        const std::string prefix = "health check of '" + spec.name.to_string() + "': ";
        if (!problem.empty())
            warnings.push_back(prefix + problem);
        if (!check.ca_file.empty() && environment.exists && !environment.exists(check.ca_file)) {
            warnings.push_back(
                fmt::format("{}cannot find the ca_file '{}'", prefix, check.ca_file));
        }
    }
}

void warn_about_address(const services::Spec& spec, const Endpoint& bind,
                        std::vector<std::string>& warnings) {
    if (spec.address.is_loopback() && !bind.is_loopback()) {
        warnings.push_back(
            fmt::format("provide '{}': the address {} sends clients on other hosts to their own "
                        "host (to run only the check on loopback, use check_address)",
                        spec.name.to_string(), spec.address.ip_text()));
    }
}

}  // namespace muster
