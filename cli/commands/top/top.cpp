#include "cli/commands/top/top.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <string_view>
#include <utility>

#include "cli/commands/top/poller.h"
#include "cli/commands/top/render.h"
#include "cli/termination_signals.h"

namespace muster::cli {

namespace {

std::string_view terminal_variable(const char* name) {
    const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): no setenv
    return value != nullptr ? value : "";
}

bool has_colours() {
    return terminal_variable("NO_COLOR").empty() && terminal_variable("TERM") != "dumb";
}

Size terminal_size() {
    winsize size{};
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0 || size.ws_row == 0)
        return {};
    return {size.ws_col, size.ws_row};
}

// The interactive display. It owns the terminal until the user quits.
class TopDisplay {
public:
    // `first` is displayed until the next poll completes.
    TopDisplay(const Target& target, Terminal& terminal, Model first)
        : terminal_(terminal),
          signals_({SIGQUIT, SIGTSTP, SIGCONT, SIGWINCH}),
          poller_(target, std::move(first)),
          model_(poller_.latest()) {}

    ExitStatus run();

private:
    void enter();
    void leave();
    void enter_raw_mode();
    void suspend();
    void draw();
    void handle_signals();
    void read_keys();

    Terminal& terminal_;
    TerminationSignals signals_;  // before poller_, whose thread inherits the signal mask
    Poller poller_;
    std::shared_ptr<const Model> model_;
    UiState ui_;
    Frame shown_;  // empty if the screen's content is unknown
    std::string typed_;
    termios saved_mode_{};
    bool quit_ = false;
};

void TopDisplay::enter() {
    quit_ = !terminal_.out(enter_screen) || quit_;
    enter_raw_mode();
}

// Turns off line buffering and echo, and forces a full redraw.
void TopDisplay::enter_raw_mode() {
    termios raw = saved_mode_;
    raw.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
    raw.c_cc[VMIN] = 1;
    raw.c_cc[VTIME] = 0;
    tcsetattr(STDIN_FILENO, TCSADRAIN, &raw);
    shown_.clear();
}

void TopDisplay::leave() {
    terminal_.out(leave_screen);
    tcsetattr(STDIN_FILENO, TCSADRAIN, &saved_mode_);
}

// Restores the terminal and stops by SIGTSTP's default action, so that the shell sees the stop.
void TopDisplay::suspend() {
    leave();
    sigset_t stop;
    sigemptyset(&stop);
    sigaddset(&stop, SIGTSTP);
    std::raise(SIGTSTP);
    pthread_sigmask(SIG_UNBLOCK, &stop, nullptr);
    pthread_sigmask(SIG_BLOCK, &stop, nullptr);
    enter();
}

void TopDisplay::draw() {
    Frame frame = render_frame(*model_, ui_, terminal_size(), wall_now());
    const std::string text = diff_frames(shown_, frame, has_colours());
    quit_ = (!text.empty() && !terminal_.out(text)) || quit_;
    shown_ = std::move(frame);
}

void TopDisplay::handle_signals() {
    for (int signal = signals_.take(); signal != 0; signal = signals_.take())
        if (signal == SIGTSTP)
            suspend();
        else if (signal == SIGCONT)
            enter_raw_mode();  // the shell may have changed the terminal
        else if (signal == SIGWINCH)
            shown_.clear();
        else
            quit_ = true;
}

void TopDisplay::read_keys() {
    std::array<char, 256> bytes{};
    const ssize_t size = read(STDIN_FILENO, bytes.data(), bytes.size());
    if (size <= 0) {
        quit_ = quit_ || size == 0 || errno != EINTR;  // the terminal is gone
        return;
    }
    typed_.append(bytes.data(), static_cast<std::size_t>(size));
    while (const std::optional<KeyPress> press = take_key_press(typed_)) {
        const UiState::Action next = ui_.handle_key(*press);
        if (next == UiState::Action::Redraw)
            shown_.clear();
        quit_ = quit_ || next == UiState::Action::Quit;
        if (!typed_.empty())
            draw();  // updates the selection, on which the next key may act
    }
}

ExitStatus TopDisplay::run() {
    constexpr int redraw_ms = 1000;  // keeps the displayed ages current
    if (tcgetattr(STDIN_FILENO, &saved_mode_) != 0)
        return ExitStatus::Error;
    enter();
    while (!quit_) {
        draw();
        poller_.explain(ui_.explained());
        std::array<pollfd, 3> fds{{{STDIN_FILENO, POLLIN, 0},
                                   {signals_.descriptor(), POLLIN, 0},
                                   {poller_.descriptor(), POLLIN, 0}}};
        poll(fds.data(), fds.size(), redraw_ms);
        if (fds[0].revents != 0)
            read_keys();
        handle_signals();
        if (fds[2].revents != 0)
            model_ = poller_.latest();
    }
    leave();
    return ExitStatus::Done;
}

struct ShowTop final : Command {
    bool once = false;

    void declare(FlagSet& flags) override {
        flags.toggle("--once", once, "print one snapshot and exit");
    }
    Result<void> validate(bool json) override {
        if (json) {
            return Error{
                "--format: top has no JSON output; use members, leader, ring show or history"};
        }
        return {};
    }
    ExitStatus run(const Context& context) override {
        // Poll before taking over the screen, so that an unreachable agent is an ordinary error.
        Model model;
        {
            Result<Client> client = context.connect();
            if (auto result = client ? update(*client, model) : client.error(); !result)
                return context.fail(result.error());
        }
        const bool is_terminal = context.terminal().is_interactive();
        if (once) {
            constexpr std::size_t unlimited = 100'000;
            const std::size_t columns = is_terminal ? terminal_size().columns : unlimited;
            return context.print(frame_to_text(render_full_frame(model, columns, wall_now()),
                                               is_terminal && has_colours()));
        }
        const std::string_view type = terminal_variable("TERM");
        if (!is_terminal || isatty(STDIN_FILENO) != 1 || type.empty() || type == "dumb")
            return context.fail("top needs an interactive terminal; use muster top --once");
        return TopDisplay(context.target(), context.terminal(), std::move(model)).run();
    }
};

}  // namespace

void add_top_command(CommandTable& table) {
    table.add<ShowTop>(
        {"top", Topic::Diagnostics, "Show a live view of the cluster", "top",
         "Shows the members, suspicions, leader, ring, services, locks and recent changes, and "
         "keeps "
         "running while the agent restarts. Set $NO_COLOR to disable colours. There is no "
         "JSON output.\n\n"
         "Press ? for help, and q to quit.\n\n"
         "A narrow terminal hides some columns. --once prints all members."});
}

}  // namespace muster::cli
