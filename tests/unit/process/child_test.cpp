// Tests the input, output and exit of real child processes.
#include "agent/platform/process/child.h"

#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "agent/platform/process/tail.h"
#include "tests/support/temp_dir.h"

namespace muster::process {
namespace {

// Only a test that hangs reaches this timeout.
constexpr int deadline_ms = 60'000;

Child started(const Command& command) {
    Result<Child> child = Child::start(command);
    if (!child)
        FAIL(child.error().text);
    return *std::move(child);
}

// Waits until one of the child's descriptors is ready. Returns false on timeout.
bool wait_for_turn(const Child& child) {
    std::vector<pollfd> fds;
    for (const int descriptor : child.descriptors())
        fds.push_back({descriptor, POLLIN, 0});
    return poll(fds.data(), fds.size(), deadline_ms) > 0;
}

std::optional<ExitResult> turn(Child& child) {
    REQUIRE(wait_for_turn(child));
    return child.process_events();
}

ExitResult ended(Child& child) {
    for (;;)
        if (std::optional<ExitResult> end = turn(child))
            return *std::move(end);
}

ExitResult run(const Command& command) {
    Child child = started(command);
    return ended(child);
}

Command words(std::vector<std::string> arguments) {
    Command command;
    command.arguments = std::move(arguments);
    return command;
}

Command shell(const std::string& script) {
    return words({"/bin/sh", "-c", script});
}

std::ptrdiff_t open_descriptors() {
    return std::distance(std::filesystem::directory_iterator("/proc/self/fd"), {});
}

// Makes pidfd_open() fail with `error` in the calling thread.
bool forbid_pidfd_open(unsigned error) {
    sock_filter rules[] = {{BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
                           {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, SYS_pidfd_open},
                           {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ERRNO | error},
                           {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW}};
    const sock_fprog program{std::size(rules), rules};
    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
           prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

TEST_CASE("Child: the exit is noticed where pidfd_open is missing or forbidden") {
    const int error = GENERATE(ENOSYS, EPERM);
    const std::ptrdiff_t before = open_descriptors();
    Command command = shell("sleep 0.1; exit 7");
    command.capture_output = false;  // so that only the exit can wake the caller
    std::optional<Result<Child>> child;
    std::thread([&] {
        if (forbid_pidfd_open(static_cast<unsigned>(error)))
            child.emplace(Child::start(command));
    }).join();
    REQUIRE((child && *child));
    CHECK(ended(**child).status == 7);

    // The thread that replaces the pidfd closes its descriptor after it has reported the exit.
    child.reset();
    for (int waited_ms = 0; waited_ms < deadline_ms && open_descriptors() != before; ++waited_ms)
        poll(nullptr, 0, 1);
    CHECK(open_descriptors() == before);
}

void wait_for(int descriptor) {
    pollfd ready{descriptor, POLLIN, 0};
    REQUIRE(poll(&ready, 1, deadline_ms) == 1);
}

// Waits until the child has unread output.
void wait_for_output(const Child& child) {
    const std::vector<int> wanted = child.descriptors();
    REQUIRE(wanted.size() >= 2);
    wait_for(wanted[1]);
}

// Waits until the descendant `pid` has exited.
void wait_until_gone(pid_t pid) {
    const int gone = static_cast<int>(syscall(SYS_pidfd_open, pid, 0U));
    if (gone < 0)
        return;  // already reaped
    wait_for(gone);
    close(gone);
    waitpid(pid, nullptr, 0);
}

TEST_CASE("Child: passes arguments without shell expansion") {
    const std::string word = GENERATE("", "two words", "'\"`\\", "$(touch x)", "line\nline\n", "*",
                                      "-n", "\xff\xfe", "; rm -rf x", "$HOME", "a=b");
    const ExitResult end = run(words({"printf", "[%s][%s]", word, "last"}));
    CHECK(end.output == "[" + word + "][last]");
    CHECK(end.status == 0);
}

TEST_CASE("Child: gets only the specified environment") {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): one thread
    setenv("MUSTER_INHERITED", "1", /*overwrite=*/1);
    Command command = words({"env"});
    CHECK(run(command).output.empty());
    command.environment = {"A=1", "B=two\nlines $(x)", "C=", "PATH=/usr/bin:/bin"};
    CHECK(run(command).output == "A=1\nB=two\nlines $(x)\nC=\nPATH=/usr/bin:/bin\n");
    unsetenv("MUSTER_INHERITED");  // NOLINT(concurrency-mt-unsafe)
}

TEST_CASE("Child: searches the command's PATH for the program") {
    const TempDir folder;
    folder.put("muster-probe", "#!/bin/sh\necho found\n", 0755);
    Command command = words({"muster-probe"});
    command.environment = {"PATH=/nonexistent:" + folder.path + ":/bin"};
    CHECK(run(command).output == "found\n");
    command.environment = {"PATH=/nonexistent:/bin"};
    const ExitResult end = run(command);
    CHECK(end.status == 127);
    CHECK(end.output ==
          "muster: cannot run muster-probe: No such file or directory (searched PATH: "
          "/nonexistent:/bin)\n");
}

TEST_CASE("Child: starts in the requested directory") {
    Command command = words({"/bin/pwd"});
    command.directory = "/usr";
    CHECK(run(command).output == "/usr\n");
    command.directory = "/nonexistent";
    const ExitResult end = run(command);
    CHECK(end.status == 126);
    CHECK(end.output == "muster: cannot run /bin/pwd in /nonexistent: No such file or directory\n");
}

TEST_CASE("Child: an exec failure gives the shell's exit code and a message") {
    const TempDir folder;
    struct Case {
        std::string path;
        int status;
        std::string why;
    };
    const Case cases[] = {
        {"/nonexistent/muster", 127, "No such file or directory"},
        {folder.put("text", "hello", 0644), 126,
         "Permission denied (check that it is a file that this user can execute)"},
        {"/", 126, "Permission denied (check that it is a file that this user can execute)"},
        {folder.put("script", "#!/nonexistent/shell\n", 0755), 127,
         "No such file or directory (the file exists, but its interpreter does not)"},
        {folder.put("crlf", "#!/bin/sh\r\ntrue\r\n", 0755), 127,
         "No such file or directory (the script has CRLF line ends: convert it with dos2unix)"},
        {"/bin/sh/x", 126, "Not a directory"},
    };
    for (const auto& [path, status, why] : cases) {
        const ExitResult end = run(words({path}));
        CHECK(end.status == status);
        std::string said = "muster: cannot run ";
        said.append(path).append(": ").append(why).append("\n");
        CHECK(end.output == said);
    }
}

TEST_CASE("Child: runs a script without a shebang through the shell") {
    const TempDir folder;
    const ExitResult end = run(words({folder.put("script", "echo \"$1\"; exit 5", 0755), "a b"}));
    CHECK(end.output == "a b\n");
    CHECK(end.status == 5);
}

TEST_CASE("Child: start rejects an invalid command with a hint") {
    CHECK(Child::start({}).error().text == "cannot run the command: the program name is empty");
    CHECK(Child::start(words({"cat", std::string("a\0b", 3)})).error().text ==
          "cannot run cat: word 2 of the command contains a NUL byte (encode it)");
    Command command = words({"cat"});
    command.environment = {std::string("TAG=a\0b", 7)};
    CHECK(Child::start(command).error().text ==
          "cannot run cat: the variable TAG contains a NUL byte (encode it)");

    rlimit before{};
    getrlimit(RLIMIT_NOFILE, &before);
    const rlimit none{0, before.rlim_max};
    setrlimit(RLIMIT_NOFILE, &none);
    const Result<Child> child = Child::start(words({"cat"}));
    setrlimit(RLIMIT_NOFILE, &before);
    CHECK(child.error().text ==
          "cannot watch a process for cat: Too many open files (raise the open file limit: ulimit "
          "-n, LimitNOFILE=)");
}

TEST_CASE("Child: the status is the exit code, or 128 plus the signal") {
    const auto [script, status] = GENERATE(table<std::string, int>({
        {"exit 0", 0},
        {"exit 3", 3},
        {"exit 255", 255},
        {"kill -TERM $$", 128 + SIGTERM},
        {"kill -KILL $$", 128 + SIGKILL},
        {"kill -PIPE $$", 128 + SIGPIPE},
    }));
    CHECK(run(shell(script)).status == status);
}

TEST_CASE("describe_failure: distinguishes exit codes from signals") {
    CHECK(describe_failure({.status = 0, .output = {}}).empty());
    CHECK(describe_failure({.status = 3, .output = {}}) == "exit code 3");
    CHECK(describe_failure({.status = 128 + SIGKILL, .output = {}}) == "killed by signal 9");
    CHECK(describe_failure({.status = 255, .output = {}}) == "exit code 255");
}

TEST_CASE("Child: passes 1 MiB of input and keeps the tail of the output") {
    Command command = words({"cat"});
    for (int i = 0; command.input.size() < 1024 * 1024; ++i)
        command.input += std::to_string(i) + "\n";
    command.output_limit = 100;
    const ExitResult end = run(command);
    CHECK(end.status == 0);
    CHECK(end.written == command.input.size());
    CHECK(end.output == command.input.substr(command.input.size() - 100));
}

TEST_CASE("Child: receives all input even if the parent does not poll") {
    const std::size_t size = GENERATE(std::size_t{1}, std::size_t{65536}, std::size_t{1024 * 1024});
    Command command = shell("a=$(wc -c); b=$(wc -c <&3); exit $((a == SIZE && b == SIZE))");
    command.environment = {"PATH=/bin:/usr/bin", "SIZE=" + std::to_string(size)};
    command.input = Bytes(size, 'x');
    command.second_input = command.input;
    Child child = started(command);
    wait_for(child.descriptors().front());  // waits for the exit
    CHECK(child.process_events()->status == 1);
}

TEST_CASE("Child: stdin is at EOF if there is no input") {
    const ExitResult end = run(words({"cat"}));
    CHECK(end.status == 0);
    CHECK(end.written == 0);
}

TEST_CASE("Child: unread input does not raise SIGPIPE in the parent") {
    Command command = shell("exec <&-; cat <&3 >/dev/null; echo done");
    command.input = Bytes(1024 * 1024, 'x');
    command.second_input = command.input;
    struct sigaction before{};
    sigaction(SIGPIPE, nullptr, &before);
    REQUIRE(before.sa_handler == SIG_DFL);
    CHECK(run(command).output == "done\n");
    sigset_t pending;
    sigpending(&pending);
    CHECK(sigismember(&pending, SIGPIPE) == 0);
    // The same holds for a child that exits without reading.
    command.arguments = {"true"};
    CHECK(run(command).status == 0);
}

TEST_CASE("Child: descriptor 3 is the second input, or closed if there is none") {
    Command command = shell("cat; cat <&3");
    command.input = "first\n";
    command.second_input = "second\n";
    CHECK(run(command).output == "first\nsecond\n");
    command.second_input = "";
    CHECK(run(command).output == "first\n");
    command = shell("[ -e /proc/$$/fd/3 ] || echo closed");
    CHECK(run(command).output == "closed\n");
}

TEST_CASE("Child: can reopen its input as /dev/stdin") {
    Command command = shell("cat /dev/stdin; echo to >/dev/stderr");
    command.input = "from ";
    CHECK(run(command).output == "from to\n");
}

TEST_CASE("Child: keeps the last 8192 bytes of output and counts all bytes") {
    const ExitResult end = run(shell("head -c 5000000 /dev/zero; echo end >&2"));
    CHECK(end.status == 0);
    CHECK(end.written == 5'000'004);
    CHECK(end.output == Bytes(8188, '\0') + "end\n");
}

TEST_CASE("Child: endless output does not starve the event loop") {
    Child child = started(words({"yes"}));
    for (int i = 0; i < 100; ++i)
        REQUIRE_FALSE(turn(child));
    child.signal(SIGKILL);
    const ExitResult end = ended(child);
    CHECK(end.status == 128 + SIGKILL);
    CHECK(end.output.size() == 8192);
}

TEST_CASE("Child: the output tail does not depend on chunk sizes") {
    const std::size_t limit = GENERATE(0U, 1U, 7U, 100U);
    const std::size_t piece = GENERATE(1U, 2U, 7U, 8U, 50U);
    CAPTURE(limit, piece);
    Bytes all;
    for (int i = 0; i < 70; ++i)
        all += static_cast<char>(i);
    Tail tail(limit);
    for (std::size_t at = 0; at < all.size(); at += piece)
        tail.add(BytesView(all).substr(at, piece));
    CHECK(tail.written() == all.size());
    CHECK(tail.take() == all.substr(all.size() - std::min(limit, all.size())));
}

TEST_CASE("Child: leads its own process group") {
    Child child = started(words({"cut", "-d", " ", "-f", "5", "/proc/self/stat"}));
    const pid_t pid = child.pid();
    CHECK(getpgid(pid) == pid);
    CHECK(ended(child).output == std::to_string(pid) + "\n");
}

TEST_CASE("Child: SIGKILL kills a process group that ignores SIGTERM") {
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    Child child =
        started(shell("trap 'echo asked' TERM; (trap '' TERM; exec sleep 1000) & echo $!; "
                      "while :; do wait; done"));
    wait_for_output(child);
    REQUIRE_FALSE(child.process_events());
    child.signal(SIGTERM);
    wait_for_output(child);
    child.signal(SIGKILL);
    const ExitResult end = ended(child);
    CHECK(end.status == 128 + SIGKILL);
    CHECK(end.output.contains("\nasked\n"));
    wait_until_gone(std::stoi(end.output));
}

// Returns the number that a process of the child prints once it is ready.
pid_t printed_pid(Child& child) {
    wait_for_output(child);
    Bytes output;
    REQUIRE_FALSE(child.process_events(&output));
    return std::stoi(output);
}

TEST_CASE("Child: terminate and the destructor stop a descendant in another group") {
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    const std::string wrapper = GENERATE("timeout 100", "setsid", "timeout 100 setsid");
    std::optional<Child> child = started(shell(wrapper + " sh -c 'echo $$; exec sleep 100'; true"));
    const pid_t step = printed_pid(*child);
    CHECK_FALSE(child->is_terminating());
    if (GENERATE(true, false)) {
        kill(step, SIGSTOP);
        child->terminate();
        CHECK(ended(*child).status == 128 + SIGTERM);
    } else {
        child.reset();
    }
    wait_until_gone(step);
}

TEST_CASE("Child: another group is left to the child's trap until the child is gone") {
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    std::optional<Child> child =
        started(shell("trap 'sleep 0.2; echo $!; wait $!; exit $?' TERM; "
                      "setsid sh -c 'echo $$; exec sleep 100' & wait"));
    const pid_t step = printed_pid(*child);
    child->terminate();
    CHECK(printed_pid(*child) == step);
    SECTION("the step ends without SIGTERM") {
        kill(step, SIGUSR1);
        CHECK(ended(*child).status == 128 + SIGUSR1);
    }
    SECTION("the child is killed") {
        child->signal(SIGKILL);
        ended(*child);
        wait_until_gone(step);
    }
    SECTION("the child is destroyed") {
        child.reset();
        wait_until_gone(step);
    }
}

TEST_CASE("Child: termination lasts while another group runs, which gets no SIGKILL") {
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    Child child = started(shell("setsid sh -c 'trap \"\" TERM; echo $$; exec sleep 100'; true"));
    const pid_t step = printed_pid(child);
    child.terminate();
    ended(child);
    child.signal(SIGKILL);
    CHECK(child.is_terminating());
    kill(step, SIGUSR1);
    int status = 0;
    REQUIRE(waitpid(step, &status, 0) == step);
    CHECK(WTERMSIG(status) == SIGUSR1);
    CHECK_FALSE(child.is_terminating());
}

TEST_CASE("Child: a descendant with the output open does not delay exit and can be killed") {
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    Child child = started(shell("sleep 1000 & echo $!; exit 4"));
    const ExitResult end = ended(child);
    CHECK(end.status == 4);
    CHECK(child.descriptors().empty());
    CHECK_FALSE(child.process_events());
    const pid_t left = std::stoi(end.output);
    CHECK(kill(left, 0) == 0);
    child.signal(SIGKILL);
    wait_until_gone(left);
}

TEST_CASE("Child: a descendant that keeps writing does not delay exit") {
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    Child child = started(shell("yes & exit 4"));
    CHECK(ended(child).status == 4);
    child.signal(SIGKILL);
}

TEST_CASE("Child: does not inherit the parent's descriptors") {
    const int ours = open("/dev/null", O_RDONLY);  // not O_CLOEXEC
    const int far = fcntl(ours, F_DUPFD, 200);
    // The last descriptor is the directory that ls reads.
    CHECK(run(words({"ls", "/proc/self/fd"})).output == "0\n1\n2\n3\n");
    Command command = words({"ls", "/proc/self/fd"});
    command.second_input = "x";
    CHECK(run(command).output == "0\n1\n2\n3\n4\n");
    close(far);
    close(ours);
}

TEST_CASE("Child: redirection works if the parent's standard descriptors are closed") {
    // New pipes then get the descriptor numbers that the child needs.
    int kept[3];
    for (int fd = 0; fd < 3; ++fd) {
        kept[fd] = fcntl(fd, F_DUPFD_CLOEXEC, 100);
        close(fd);
    }
    Command command = shell("cat; cat <&3");
    command.input = "first ";
    command.second_input = "second";
    const ExitResult end = run(command);
    for (int fd = 0; fd < 3; ++fd) {
        dup2(kept[fd], fd);
        close(kept[fd]);
    }
    CHECK(end.output == "first second");
}

TEST_CASE("Child: leaks no descriptors, however it exits") {
    const std::ptrdiff_t before = open_descriptors();
    Command command = words({"cat"});
    command.input = "x";
    command.second_input = "y";
    for (int i = 0; i < 100; ++i) {
        command.arguments = {i % 3 == 0 ? "/nonexistent" : "cat"};
        if (i % 2 == 0)
            run(command);
        else
            started(command);  // killed immediately by the destructor
    }
    CHECK(open_descriptors() == before);
}

TEST_CASE("Child: the destructor kills and reaps the process") {
    std::optional<Child> child = started(words({"sleep", "1000"}));
    const pid_t pid = child->pid();
    CHECK(kill(pid, 0) == 0);
    child.reset();
    // It is reaped immediately, or when the next child is started or destroyed.
    for (int i = 0; i < 10'000 && kill(pid, 0) == 0; ++i)
        run(words({"true"}));
    CHECK(kill(pid, 0) != 0);
}

TEST_CASE("Child: move assignment kills the previous process") {
    Child child = started(words({"sleep", "1000"}));
    const pid_t first = child.pid();
    child = started(words({"true"}));
    CHECK(ended(child).status == 0);
    for (int i = 0; i < 10'000 && kill(first, 0) == 0; ++i)
        run(words({"true"}));
    CHECK(kill(first, 0) != 0);
}

TEST_CASE("Child: starts with no signal blocked or ignored") {
    sigset_t blocked;
    sigset_t before;
    sigemptyset(&blocked);
    sigaddset(&blocked, SIGTERM);
    sigaddset(&blocked, SIGINT);
    pthread_sigmask(SIG_BLOCK, &blocked, &before);
    void (*const disposition)(int) = std::signal(SIGPIPE, SIG_IGN);
    const ExitResult end = run(words({"grep", "-E", "^Sig(Blk|Ign)", "/proc/self/status"}));
    sigset_t after;
    pthread_sigmask(SIG_SETMASK, &before, &after);
    std::signal(SIGPIPE, disposition);
    CHECK(end.output == "SigBlk:\t0000000000000000\nSigIgn:\t0000000000000000\n");
    // The parent's signal mask is unchanged.
    CHECK(sigismember(&after, SIGTERM) == 1);
    CHECK(sigismember(&after, SIGHUP) == 0);
}

TEST_CASE("Child: uncaptured output goes to the parent's stdout") {
    int ends[2];
    REQUIRE(pipe2(ends, O_CLOEXEC) == 0);
    const int kept = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 100);
    dup2(ends[1], STDOUT_FILENO);
    Command command = words({"echo", "here"});
    command.capture_output = false;
    const ExitResult end = run(command);
    dup2(kept, STDOUT_FILENO);
    close(kept);
    close(ends[1]);
    char text[100];
    const ssize_t size = read(ends[0], text, sizeof text);
    close(ends[0]);
    CHECK(BytesView(text, size < 0 ? 0 : static_cast<std::size_t>(size)) == "here\n");
    CHECK(end.status == 0);
    CHECK(end.written == 0);
}

TEST_CASE("Child: children of several threads do not hold each other's inputs open") {
    std::vector<Bytes> outputs(4);
    std::vector<std::thread> threads;
    threads.reserve(outputs.size());
    for (Bytes& output : outputs) {
        threads.emplace_back([&output] {
            Command command;
            command.arguments = {"cat"};
            command.input = "x";
            for (int i = 0; i < 20; ++i) {
                Result<Child> child = Child::start(command);
                std::optional<ExitResult> end;
                while (child && !end && wait_for_turn(*child))
                    end = child->process_events();
                if (end)
                    output += end->output;
            }
        });
    }
    for (std::thread& thread : threads)
        thread.join();
    CHECK(outputs == std::vector<Bytes>(4, Bytes(20, 'x')));
}

}  // namespace
}  // namespace muster::process
