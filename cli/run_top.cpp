// `muster top`: the terminal, its signals and its keys. What is drawn is decided in cli/top.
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
#include "cli/flag_set.h"
#include "cli/run_parts.h"
#include "cli/termination_signals.h"

namespace muster::cli {

namespace {

std::string_view environment(const char* name) {
    const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): nobody sets one
    return value != nullptr ? value : "";
}

bool has_colours() {
    return environment("NO_COLOR").empty() && environment("TERM") != "dumb";
}

Size terminal_size() {
    winsize size{};
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0 || size.ws_row == 0)
        return {};
    return {size.ws_col, size.ws_row};
}

}  // namespace

class TopRun {
public:
    // `first`: what is shown until the agent has been asked again.
    TopRun(const Target& target, Terminal& terminal, Model first)
        : terminal_(terminal),
          signals_({SIGQUIT, SIGTSTP, SIGCONT, SIGWINCH}),
          asker_(target, std::move(first)),
          facts_(asker_.latest()) {}

    ExitStatus operator()();

private:
    void enter();
    void leave();
    void take_over();
    void stop_for_a_while();
    void draw();
    void take_signals();
    void take_keys();

    Terminal& terminal_;
    TerminationSignals signals_;  // before the thread, which is to get none
    Poller asker_;
    std::shared_ptr<const Model> facts_;
    UiState view_;
    Frame shown_;  // empty: nothing that could be relied on
    std::string typed_;
    termios before_{};
    bool ends_ = false;
};

void TopRun::enter() {
    ends_ = !terminal_.out(enter_screen) || ends_;
    take_over();
}

// Keys come one by one, and nothing that stands there is ours.
void TopRun::take_over() {
    termios ours = before_;
    ours.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
    ours.c_cc[VMIN] = 1;
    ours.c_cc[VTIME] = 0;
    tcsetattr(STDIN_FILENO, TCSADRAIN, &ours);
    shown_.clear();
}

void TopRun::leave() {
    terminal_.out(leave_screen);
    tcsetattr(STDIN_FILENO, TCSADRAIN, &before_);
}

// As if there were no handler of ours: the shell sees it stop.
void TopRun::stop_for_a_while() {
    leave();
    sigset_t stop;
    sigemptyset(&stop);
    sigaddset(&stop, SIGTSTP);
    std::raise(SIGTSTP);
    pthread_sigmask(SIG_UNBLOCK, &stop, nullptr);
    pthread_sigmask(SIG_BLOCK, &stop, nullptr);
    enter();
}

void TopRun::draw() {
    Frame wanted = render_frame(*facts_, view_, terminal_size(), wall_now());
    const std::string text = diff_frames(shown_, wanted, has_colours());
    ends_ = (!text.empty() && !terminal_.out(text)) || ends_;
    shown_ = std::move(wanted);
}

void TopRun::take_signals() {
    for (int signal = signals_.take(); signal != 0; signal = signals_.take()) {
        if (signal == SIGTSTP)
            stop_for_a_while();
        else if (signal == SIGCONT)
            take_over();  // a shell has had the terminal
        else if (signal == SIGWINCH)
            shown_.clear();
        else
            ends_ = true;
    }
}

void TopRun::take_keys() {
    std::array<char, 256> bytes{};
    const ssize_t size = read(STDIN_FILENO, bytes.data(), bytes.size());
    if (size <= 0) {
        ends_ = ends_ || size == 0 || errno != EINTR;  // the terminal is gone
        return;
    }
    typed_.append(bytes.data(), static_cast<std::size_t>(size));
    while (const std::optional<KeyPress> press = take_key_press(typed_)) {
        const UiState::Action next = view_.handle_key(*press);
        if (next == UiState::Action::Redraw)
            shown_.clear();
        ends_ = ends_ || next == UiState::Action::Quit;
    }
}

ExitStatus TopRun::operator()() {
    constexpr int turn_ms = 1000;  // for how long things are as they are
    if (tcgetattr(STDIN_FILENO, &before_) != 0)
        return ExitStatus::Error;
    enter();
    while (!ends_) {
        draw();
        std::array<pollfd, 3> waited{{{STDIN_FILENO, POLLIN, 0},
                                      {signals_.descriptor(), POLLIN, 0},
                                      {asker_.descriptor(), POLLIN, 0}}};
        poll(waited.data(), waited.size(), turn_ms);
        if (waited[0].revents != 0)
            take_keys();
        take_signals();
        if (waited[2].revents != 0)
            facts_ = asker_.latest();
    }
    leave();
    return ExitStatus::Done;
}

ExitStatus Run::operator()(const TopOptions& asked) {
    Model facts;
    {
        // Also before a terminal is drawn on: an agent that is not there is an error to read.
        Result<Client> client = connect();
        if (!client)
            return fail(client.error().text);
        if (const auto error = update(*client, facts))
            return fail(error->text);
    }
    if (asked.once) {
        constexpr std::size_t unlimited = 100'000;
        const bool is_seen = terminal_->is_interactive();
        return print(frame_to_text(
            render_full_frame(facts, is_seen ? terminal_size().columns : unlimited, wall_now()),
            is_seen && has_colours()));
    }
    const std::string_view kind = environment("TERM");
    if (!terminal_->is_interactive() || isatty(STDIN_FILENO) != 1 || kind.empty() || kind == "dumb")
        return fail(
            "this is no terminal that can be drawn on: muster top --once prints one picture");
    return TopRun(*target_, *terminal_, std::move(facts))();
}

}  // namespace muster::cli
