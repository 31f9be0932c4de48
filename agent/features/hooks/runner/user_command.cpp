#include "agent/features/hooks/runner/user_command.h"

#include <fmt/format.h>

#include <filesystem>
#include <map>
#include <utility>

#include "agent/features/hooks/user/variables.h"
#include "agent/platform/os/trusted_path.h"
#include "agent/platform/process/program.h"

namespace muster::hooks {

namespace {

constexpr char system_path[] = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

std::vector<std::string> own_variables(const Spec& spec, const process::User& user) {
    std::map<std::string, std::string> variables = spec.environment;
    variables.insert({{"PATH", system_path},
                      {"HOME", user.home},
                      {"USER", user.name},
                      {"LOGNAME", user.name},
                      {"MUSTER_HOOK", spec.name}});
    std::vector<std::string> entries;
    entries.reserve(variables.size());
    for (const auto& [name, value] : variables)
        entries.emplace_back(name).append("=").append(value);
    return entries;
}

std::string working_directory(const Spec& spec) {
    return spec.directory.empty() ? "/" : spec.directory;
}

}  // namespace

Result<void> check_hook_file(const Spec& spec) {
    if (spec.file == "-")  // standard input, which only the process's parent can choose
        return {};
    if (const Result<void> trusted = os::check_trusted_path(spec.file); !trusted) {
        return Error{
            fmt::format("only root may be able to change its file, but {}; if {} has a secret, "
                        "move the hook to a new file in conf.d instead",
                        trusted.error().text, spec.file)};
    }
    return {};
}

Result<void> check_hook_program(const Spec& spec, const process::User& user) {
    const std::vector<std::string> variables = own_variables(spec, user);
    const Result<process::Program> program =
        process::Program::prepare(spec.arguments, variables, "");
    if (!program)
        return program.error();
    // The search goes on if a file cannot be executed, so the first one is not enough.
    std::vector<std::string> paths = program->paths();
    // A shell or `env` searches the hook's own PATH for further programs, which may have any name.
    if (spec.environment.contains("PATH"))
        paths.append_range(process::Program::prepare({".new"}, variables, "")->paths());
    for (const std::string& path : paths) {
        const std::string absolute = std::filesystem::path(working_directory(spec)) / path;
        if (const Result<void> trusted = os::check_trusted_path(absolute, user.uid); !trusted)
            return Error{"another user could replace its program, because " + trusted.error().text};
    }
    return {};
}

Result<process::User> check_user_hook(const Spec& spec) {
    if (const Result<void> checked = check_hook_file(spec); !checked)
        return checked.error();
    Result<process::User> user = process::find_user(spec.user);
    if (!user) {
        return Error{
            fmt::format("{} (create it, or correct `user` in {})", user.error().text, spec.file)};
    }
    if (const Result<void> checked = check_hook_program(spec, *user); !checked)
        return checked.error();
    return user;
}

Result<process::Command> make_user_command(const Spec& spec, const process::User& user,
                                           const std::string& api, RunRequest request) {
    if (const auto checked = check_event_variables(request.invocation.environment); !checked)
        return checked.error();
    process::Command command;
    command.arguments = spec.arguments;
    command.environment = own_variables(spec, user);
    command.environment.push_back("MUSTER_API=" + api);
    command.environment.append_range(request.invocation.environment);
    command.directory = working_directory(spec);
    command.input = std::move(request.invocation.input);
    command.second_input = std::move(request.invocation.fd3_input);
    command.output_limit = request.output_limit;
    command.user = user;
    return command;
}

}  // namespace muster::hooks
