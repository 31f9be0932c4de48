#include "daemon/run_hooks.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <utility>
#include <vector>

#include "agent/features/hooks/runner/user_runner.h"
#include "agent/frontends/api/protocol/socket_path.h"
#include "agent/platform/format/escape.h"
#include "agent/platform/os/trusted_path.h"
#include "daemon/config/environment.h"
#include "daemon/config/files.h"
#include "daemon/config/hook_tables.h"
#include "daemon/config/normalize.h"
#include "daemon/config/toml_file.h"
#include "daemon/lifecycle/signals.h"

namespace muster {

namespace {

void print_notice(const Notice& notice) {
    std::fprintf(stderr, "musterd: %s\n", format::printable(notice.text).c_str());
}

// Returns the files that the agent reads, in its order, without those that root must not parse.
std::vector<std::string> trusted_files(const std::string& config_file) {
    std::vector<std::string> files{config_file};
    const std::string directory = conf_d_directory(config_file);
    if (os::check_trusted_path(directory))
        for (const std::string& name : toml_files_in(directory).value_or({}))
            files.emplace_back(directory).append("/").append(name);
    std::erase_if(files, [](const std::string& file) { return !os::check_trusted_path(file); });
    return files;
}

// An error costs only the hooks that it concerns. The agent reports those as unknown to the runner.
void read_trusted_file(const std::string& path, hooks::RunnerConfig& config) {
    const std::vector<Option> options = all_options();
    const Result<std::string> text = read_whole_file(path);
    FileValues file = read_toml(text.value_or(""), path, options);
    if (!text)
        file.errors.push_back(text.error().text);
    // The agent checks `only` against its election mode, which may be in a file of its own.
    for (hooks::Spec& spec : parse_hook_tables(file.hooks, election::Mode::Quorum, file.errors))
        if (hooks::has_user(spec))
            config.hooks.push_back(std::move(spec));
    for (ConfigValue& value : file.values)
        if (value.option->full_key() == "api" && normalize(value, file.warnings))
            config.api = value.values.front();
    for (const std::string& error : file.errors)
        config.log(Notice::Level::Warning, error);
}

}  // namespace

Result<void> run_hooks(const std::string& config_file) {
    const Environment environment = process_environment();
    const char* const results = environment.variable("RUNTIME_DIRECTORY");
    struct stat input{};
    if (!environment.is_root || results == nullptr || config_file.empty() ||
        ::fstat(STDIN_FILENO, &input) != 0 || !S_ISSOCK(input.st_mode)) {
        return Error{
            "--run-hooks is only for musterd-runner@.service (to run a hook, use `muster hooks "
            "test`)"};
    }
    hooks::RunnerConfig config{
        .config_file = config_file,
        .hooks = {},
        .api = api::default_socket({environment.variable("MUSTER_API"), nullptr, true}),
        .results = results,
        .log = print_notice};
    // No hook has this name, so this fails if another user could create any file there.
    if (auto trusted = os::check_trusted_path(config.results + "/.new"); !trusted)
        return trusted;
    for (const std::string& file : trusted_files(config_file))
        read_trusted_file(file, config);
    // Standard input must not keep the connection open after the runner has closed it.
    os::Descriptor connection(::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1));
    ::dup2(os::Descriptor(::open("/dev/null", O_RDONLY | O_CLOEXEC)).get(), STDIN_FILENO);
    const Signals signals;
    return hooks::serve_user_hooks(config, std::move(connection), signals.fd());
}

}  // namespace muster
