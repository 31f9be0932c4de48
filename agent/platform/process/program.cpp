#include "agent/platform/process/program.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <initializer_list>
#include <utility>

#include "agent/platform/os/descriptor_limit.h"
#include "swim/base/assert.h"

namespace muster::process {

namespace {

constexpr std::string_view path_variable = "PATH=";

std::vector<char*> pointers(std::vector<std::string>& texts) {
    std::vector<char*> result;
    result.reserve(texts.size() + 1);
    for (std::string& text : texts)
        result.push_back(text.data());
    result.push_back(nullptr);
    return result;
}

std::string path_of(const std::vector<std::string>& environment) {
    for (const std::string& variable : environment)
        if (variable.starts_with(path_variable))
            return variable.substr(path_variable.size());
    return "/bin:/usr/bin";
}

// Returns the paths to try for `name`. As in a shell, an empty entry means the current directory.
std::vector<std::string> candidates(std::string_view search_path, const std::string& name) {
    std::vector<std::string> found;
    for (;;) {
        const std::size_t colon = search_path.find(':');
        const std::string_view entry = search_path.substr(0, colon);
        found.push_back(entry.empty() ? name : std::string(entry) + "/" + name);
        if (colon == std::string_view::npos)
            return found;
        search_path.remove_prefix(colon + 1);
    }
}

bool contains_nul(const std::string& text) {
    return text.contains('\0');
}

// Returns true if the PATH search should continue: the file is absent or inaccessible here.
bool should_try_next(int error) {
    return error == ENOENT || error == ENOTDIR || error == EACCES || error == ESTALE ||
           error == ENODEV || error == ETIMEDOUT;
}

bool is_executable_file(const std::string& path) {
    struct stat file{};
    return stat(path.c_str(), &file) == 0 && S_ISREG(file.st_mode) &&
           faccessat(AT_FDCWD, path.c_str(), X_OK, AT_EACCESS) == 0;
}

// Avoids strerror(), which takes a lock to translate the message.
std::string_view text_of(int error) {
    const char* const text = strerrordesc_np(error);
    return text != nullptr ? text : "unknown error";
}

// Writes to standard error in one call, because other processes may share it. Does not allocate.
void write_stderr(std::initializer_list<std::string_view> parts) {
    constexpr std::size_t max_parts = 8;
    iovec pieces[max_parts];
    int count = 0;
    for (const std::string_view part : parts) {
        MUSTER_ASSERT(static_cast<std::size_t>(count) < max_parts);
        // writev() only reads the buffer. NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast)
        pieces[count++] = {const_cast<char*>(part.data()), part.size()};
    }
    (void)!writev(STDERR_FILENO, pieces, count);
}

}  // namespace

Result<Program> Program::prepare(std::vector<std::string> arguments,
                                 std::vector<std::string> environment, std::string directory) {
    if (arguments.empty() || arguments.front().empty())
        return Error{"cannot run the command: the program name is empty"};
    const std::string name = arguments.front();
    for (std::size_t i = 0; i < arguments.size(); ++i) {
        if (contains_nul(arguments[i])) {
            return Error{
                fmt::format("cannot run {}: word {} of the command contains a NUL byte (encode it)",
                            name.substr(0, name.find('\0')), i + 1)};
        }
    }
    for (const std::string& variable : environment) {
        if (contains_nul(variable)) {
            return Error{fmt::format(
                "cannot run {}: the variable {} contains a NUL byte (encode it)", name,
                variable.substr(0, variable.find_first_of(std::string_view("=\0", 2))))};
        }
    }
    if (contains_nul(directory))
        return Error{"cannot run " + name + ": the working directory path contains a NUL byte"};

    Program program;
    if (!name.contains('/')) {
        program.search_path_ = path_of(environment);
        program.paths_ = candidates(program.search_path_, name);
    } else {
        program.paths_ = {name};
    }
    program.arguments_ = std::move(arguments);
    program.environment_ = std::move(environment);
    program.directory_ = std::move(directory);
    program.argv_ = pointers(program.arguments_);
    program.envp_ = pointers(program.environment_);
    static char shell[] = "/bin/sh";
    program.shell_argv_ = {shell};
    program.shell_argv_.append_range(program.argv_);
    return program;
}

int Program::check_executable() const {
    int error = ENOENT;
    for (const std::string& path : paths_) {
        if (is_executable_file(path))
            return 0;
        if (faccessat(AT_FDCWD, path.c_str(), F_OK, AT_EACCESS) == 0)
            error = EACCES;
    }
    return error;
}

// The rest of this file may use only calls that are safe between fork() and exec.

bool Program::has_crlf_shebang() const {
    const auto path = std::ranges::find_if(paths_, is_executable_file);
    const int file = path == paths_.end() ? -1 : open(path->c_str(), O_RDONLY | O_CLOEXEC);
    if (file < 0)
        return false;
    std::array<char, 256> buffer{};  // as much as the kernel reads
    const ssize_t size = read(file, buffer.data(), buffer.size());
    close(file);
    const std::string_view start(buffer.data(), size < 0 ? 0 : static_cast<std::size_t>(size));
    return start.starts_with("#!") && start.substr(0, start.find('\n')).ends_with('\r');
}

void Program::execute() {
    os::restore_descriptor_limit();
    if (!directory_.empty() && chdir(directory_.c_str()) != 0) {
        write_stderr({"muster: cannot run ", arguments_.front(), " in ", directory_, ": ",
                      text_of(errno), "\n"});
        _exit(cannot_execute);
    }
    int error = ENOENT;
    for (std::string& path : paths_) {
        execve(path.c_str(), argv_.data(), envp_.data());
        if (errno == ENOEXEC) {
            shell_argv_[1] = path.data();
            execve(shell_argv_[0], shell_argv_.data(), envp_.data());
        }
        // Report EACCES in preference to a later "not found", because it is the more useful error.
        if (error != EACCES || !should_try_next(errno))
            error = errno;
        if (!should_try_next(errno))
            break;
    }
    if (error == ENOENT && !search_path_.empty() && hint(error).empty()) {
        write_stderr({"muster: cannot run ", arguments_.front(), ": ", text_of(error),
                      " (searched PATH: ", search_path_, ")\n"});
    } else {
        write_stderr(
            {"muster: cannot run ", arguments_.front(), ": ", text_of(error), hint(error), "\n"});
    }
    _exit(error == ENOENT ? not_found : cannot_execute);
}

std::string_view Program::hint(int error) const {
    if (error == EACCES)
        return " (check that it is a file that this user can execute)";
    if (error == ENOENT && has_crlf_shebang())
        return " (the script has CRLF line ends: convert it with dos2unix)";
    if (error == ENOENT && std::ranges::any_of(paths_, is_executable_file))
        return " (the file exists, but its interpreter does not)";
    return "";
}

}  // namespace muster::process
