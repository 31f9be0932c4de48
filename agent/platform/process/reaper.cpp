#include "agent/platform/process/reaper.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <fstream>
#include <iterator>
#include <string>

#include "agent/platform/os/descriptor.h"

namespace muster::process {

namespace {

// The kernel reads a command line from the process's memory, where it starts at argv[0].
void set_process_title(const std::string& title) {
    prctl(PR_SET_NAME, title.c_str());
    std::ifstream file("/proc/self/cmdline");
    const std::string line{std::istreambuf_iterator<char>(file), {}};
    char* const arguments = program_invocation_name;
    if (line.empty() || std::mismatch(line.begin(), line.end(), arguments).first != line.end())
        return;
    std::fill_n(arguments, line.size(), '\0');
    title.copy(arguments, line.size() - 1);
}

}  // namespace

pid_t fork_under_reaper() {
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, nullptr);  // NOLINT(concurrency-mt-unsafe): one thread
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    int gate[2];
    if (pipe2(gate, O_CLOEXEC) != 0)
        return -1;
    const os::Descriptor read_end(gate[0]);
    os::Descriptor write_end(gate[1]);
    const pid_t child = fork();
    if (child == 0) {
        write_end.close();
        char none = 0;
        (void)!read(read_end.get(), &none, 1);
    } else if (child > 0) {
        setsid();
        set_process_title("lease-reaper");
    }
    return child;
}

}  // namespace muster::process
