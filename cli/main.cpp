#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>

#include "agent/platform/os/inherited.h"
#include "agent/platform/os/journal_stream.h"
#include "agent/platform/os/secret_output.h"
#include "cli/cli.h"
#include "swim/base/errno_text.h"

namespace {

class ProcessTerminal final : public muster::cli::Terminal {
public:
    // Flushes at once, so that streaming commands work in a pipeline.
    bool out(std::string_view text) override {
        if (write(text, stdout))
            return true;
        // A reader that has exited, such as `head`, needs no error message.
        if (const int error = errno; error != EPIPE)
            err("muster: cannot write the output: " + muster::errno_text(error) + "\n");
        return false;
    }
    // A log reader that has exited must not kill a wrapper, and its command with it. SIGPIPE is not
    // simply ignored, because the command would inherit that.
    bool err(std::string_view text) override {
        sigset_t pipe;
        sigset_t before;
        sigemptyset(&pipe);
        sigaddset(&pipe, SIGPIPE);
        ::pthread_sigmask(SIG_BLOCK, &pipe, &before);
        const bool is_written = write(text, stderr);
        const timespec no_wait{};
        if (!is_written)
            ::sigtimedwait(&pipe, nullptr, &no_wait);
        ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
        return is_written;
    }
    muster::Result<std::string> in(std::size_t limit) override {
        std::string text;
        char buffer[4096];
        // At a terminal, another read after the end would wait for a second Ctrl-D.
        while (std::feof(stdin) == 0 && std::ferror(stdin) == 0) {
            text.append(buffer, std::fread(buffer, 1, sizeof buffer, stdin));
            if (text.size() > limit) {
                return muster::Error{"standard input has more than " + std::to_string(limit) +
                                     " bytes"};
            }
        }
        if (std::ferror(stdin) != 0)
            return muster::Error{"cannot read standard input"};
        return text;
    }
    muster::Result<std::string> in_part() override {
        std::string part(std::size_t{64} * 1024, '\0');
        const ssize_t size = TEMP_FAILURE_RETRY(::read(STDIN_FILENO, part.data(), part.size()));
        if (size < 0)
            return muster::Error{"cannot read standard input"};
        part.resize(static_cast<std::size_t>(size));
        return part;
    }
    bool is_interactive() const override { return ::isatty(STDOUT_FILENO) == 1; }
    bool is_journal() const override {
        // Nothing changes the environment.  NOLINTNEXTLINE(concurrency-mt-unsafe)
        return muster::os::is_journal_stream(STDERR_FILENO, std::getenv("JOURNAL_STREAM"));
    }
    // Some file systems have no modes, so a failure does not stop the command.
    void protect_output() override {
        if (const auto result = muster::os::make_output_private(STDOUT_FILENO); !result)
            err("muster: warning: " + result.error().text + "\n");
    }
    bool confirm(std::string_view question) override {
        char answer[16] = {};
        return ::isatty(STDIN_FILENO) == 1 && err(question) &&
               std::fgets(answer, sizeof answer, stdin) != nullptr &&
               muster::format::parse_bool(answer) == true;
    }

private:
    static bool write(std::string_view text, std::FILE* file) {
        return std::fwrite(text.data(), 1, text.size(), file) == text.size() &&
               std::fflush(file) == 0;
    }
};

}  // namespace

int main(int argc, char** argv) {
    muster::os::repair_inherited_state();
    const std::vector<std::string> arguments(argv + (argc > 0 ? 1 : 0), argv + argc);
    // There is only one thread so far.  NOLINTBEGIN(concurrency-mt-unsafe)
    const muster::api::SocketEnvironment environment{
        .muster_api = std::getenv("MUSTER_API"),
        .xdg_runtime_dir = std::getenv("XDG_RUNTIME_DIR"),
        .is_root = ::geteuid() == 0};
    // NOLINTEND(concurrency-mt-unsafe)
    ProcessTerminal terminal;
    return static_cast<int>(muster::cli::run(arguments, environment, terminal));
}
