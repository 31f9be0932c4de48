#include "daemon/config/hook_warnings.h"

#include <cerrno>

#include "agent/format/input.h"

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
    const bool is_relative = !name.starts_with('/') && name.find('/') != std::string::npos;
    return is_relative && !spec.directory.empty() ? spec.directory + "/" + name : name;
}

std::string search_path_of(const hooks::Spec& spec, const Environment& environment) {
    if (const auto own = spec.environment.find("PATH"); own != spec.environment.end())
        return own->second;
    const char* const inherited = environment.variable("PATH");
    return inherited != nullptr ? inherited : "";
}

}  // namespace

void warn_about_event_names(const hooks::Spec& spec, std::vector<std::string>& warnings) {
    for (const std::string& filter : hooks::EventSet::split(spec.on_text)) {
        if (filter.find('*', filter.find(':')) != std::string::npos)
            warnings.push_back("hook '" + spec.name + "': the * in '" + filter +
                               "' is not a wildcard (list each name, or omit the name for all)");
    }
}

void warn_about_program(const hooks::Spec& spec, const Environment& environment,
                        std::vector<std::string>& warnings) {
    const std::string program = program_of(spec);
    if (program.empty() || !environment.check_program)
        return;
    const int error = environment.check_program(program, search_path_of(spec, environment));
    if (error == 0)
        return;
    const char* const problem = error != ENOENT                          ? "is not executable"
                                : program.find('/') == std::string::npos ? "is not in PATH"
                                                                         : "does not exist";
    warnings.push_back("hook '" + spec.name + "': the program '" + program + "' " + problem);
}

}  // namespace muster
