// Runs a child process with the given arguments, environment and input, and captures its output.
// The child leads its own process group, and signals go to that group. Does not depend on Asio.
//
// Poll descriptors() in any event loop and call process_events() when one is readable. The call
// never blocks, and reads at most 64 KiB from a running child so that heavy output cannot starve
// the loop. Inputs are written in full before the program starts, so it never sees truncated input,
// even if the parent dies. The parent's signal dispositions are not changed.
//
// Invariant: only Child reaps the process, and not before its destructor runs. The pid therefore
// cannot be reused until then.
//
// Thread safety: use each Child from one thread. Different threads may each own a Child.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/platform/os/descriptor.h"
#include "agent/platform/process/user.h"
#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::process {

struct Command {
    std::vector<std::string> arguments;    // argv; the program is searched for in the PATH below
    std::vector<std::string> environment;  // "NAME=VALUE" entries; nothing is inherited
    std::string directory;                 // working directory; inherited if empty
    Bytes input;                           // standard input, followed by EOF
    std::optional<Bytes> second_input;     // descriptor 3; closed if nullopt
    bool capture_output = true;            // if false, stdout and stderr are inherited
    bool captures_errors = true;           // if false, stderr alone is inherited
    std::size_t output_limit = 8192;       // how many trailing bytes of output to keep
    std::optional<User> user = {};         // needs root; the parent's user if nullopt
};

// How a child exited. As in a shell, `status` is 128 plus the signal number if a signal killed it,
// and 126 or 127 if the program could not be executed.
struct ExitResult {
    int status = 0;
    Bytes output;               // the tail of standard output and standard error
    std::uint64_t written = 0;  // total bytes of output
};

// Returns a description such as "killed by signal 9" or "exit code 3". Empty on success.
std::string describe_failure(const ExitResult& result);

class Child {
public:
    // Starts the command. Returns before the program is loaded, so a slow disk delays only the
    // child. If the program cannot be executed, the child exits with 126 or 127 and its output
    // contains the reason. Returns an error if descriptors or processes are exhausted, or if the
    // command is invalid (for example, a NUL byte in an argument).
    // REQUIRES: SIGCHLD is not ignored. Otherwise the exit status is lost and reported as 255.
    static Result<Child> start(const Command& command);
    // Kills the process group if the child has not exited, and waits up to 10 ms. Descendants in
    // other groups then get SIGTERM. A process that is stuck in the kernel is reaped when a later
    // Child is started or destroyed.
    ~Child();
    Child(Child&& other) noexcept;
    Child& operator=(Child&& other) noexcept;

    // Returns the descriptors to poll for readability. Child owns them and process_events() may
    // close them. Unregister them from the event loop before calling process_events(), and fetch
    // them again afterwards.
    std::vector<int> descriptors() const;
    // Reads the available output. Returns the result exactly once, when the child itself has
    // exited, even if other processes still hold its output open. descriptors() is empty after
    // that. If `output` is set, the bytes that this call reads are also appended to it.
    std::optional<ExitResult> process_events(Bytes* output = nullptr);
    // Signals the whole process group. Also reaches processes that remain after the child exits.
    void signal(int number) const;
    // Asks the child and its descendants to stop, also those in other groups. See termination.h.
    // Has no effect after an earlier call, or after process_events() has reported the exit.
    void terminate();
    // Returns true if processes that terminate() has asked to stop are still running.
    bool is_terminating();
    // Returns the output pipe if other processes still hold it open. Call after the child has
    // exited. Once the pipe is closed, their next write raises SIGPIPE.
    os::Descriptor take_output();
    pid_t pid() const;

private:
    struct Impl;
    explicit Child(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

}  // namespace muster::process
