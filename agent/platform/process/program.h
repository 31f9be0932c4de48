// A program to execute in a child process. Its arguments, environment and candidate paths are
// prepared before fork(). The child neither allocates nor takes a lock, because another thread of
// the parent may have held that lock at the time of the fork.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "swim/base/result.h"

namespace muster::process {

// Exit codes, following the shell's conventions.
inline constexpr int cannot_execute = 126;
inline constexpr int not_found = 127;
inline constexpr int signalled_status = 128;  // plus the signal number

class Program {
public:
    // Prepares a program. If the first argument has no slash, it is searched for in the PATH of
    // `environment` (default "/bin:/usr/bin"). Relative paths are resolved against `directory`, or
    // the current directory if that is empty. Returns an error if there is no program name or if a
    // string contains a NUL byte, which would truncate it.
    static Result<Program> prepare(std::vector<std::string> arguments,
                                   std::vector<std::string> environment, std::string directory);

    // Move-only: the pointer arrays refer to the strings, whose addresses survive a move.
    Program(Program&&) = default;
    Program& operator=(Program&&) = default;
    Program(const Program&) = delete;
    Program& operator=(const Program&) = delete;
    ~Program() = default;

    // Returns the candidate paths, in the order in which execute() tries them.
    const std::vector<std::string>& paths() const { return paths_; }
    // Returns 0 if one of the candidate paths is an executable file, otherwise ENOENT or EACCES.
    // Lets the caller fail before it starts anything.
    int check_executable() const;
    // Returns true if the program is a script whose #! line ends with a carriage return, which the
    // kernel takes as a part of the interpreter's name or argument.
    bool has_crlf_shebang() const;

    // Replaces the process with the program. Call in the child after fork(). On failure, writes a
    // message to standard error and exits with 126 or 127. The caller sets up signals and
    // descriptors.
    [[noreturn]] void execute();

private:
    Program() = default;
    std::string_view hint(int error) const;

    std::vector<std::string> arguments_;
    std::vector<std::string> environment_;
    std::string directory_;
    std::string search_path_;  // the PATH that is searched; empty if there is no search
    std::vector<std::string> paths_;
    std::vector<char*> argv_;
    std::vector<char*> envp_;
    std::vector<char*> shell_argv_;  // argv for running a script without a #! line in /bin/sh
};

}  // namespace muster::process
