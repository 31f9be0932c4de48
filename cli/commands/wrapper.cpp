#include "cli/commands/wrapper.h"

#include <poll.h>

#include "agent/platform/process/program.h"

namespace muster::cli {

ExitStatus report_exit(const Context& context, const Result<RunExit>& result) {
    if (!result)
        return context.fail(result.error());
    if (!result->message.empty())
        context.warn(result->message);
    if (result->ctrl_c) {
        sigset_t interrupt;
        sigemptyset(&interrupt);
        sigaddset(&interrupt, SIGINT);
        pthread_sigmask(SIG_UNBLOCK, &interrupt, nullptr);
        raise(SIGINT);
    }
    return static_cast<ExitStatus>(result->status);
}

std::optional<RunExit> take_exit_signal(const TerminationSignals& signals) {
    const int number = signals.take();
    if (number == 0)
        return std::nullopt;
    return RunExit{process::signalled_status + number, {}, signals.was_ctrl_c()};
}

void declare_child_flags(FlagSet& flags, process::ChildPolicy& policy, std::string_view excluded) {
    Flag& wait = flags.option("--wait-children", "DURATION", policy.wait,
                              "how long the command's other processes may run after it ends by "
                              "itself (default: 10s, or 0s for those that have left its session)");
    wait.not_empty().check([](const std::string& text) {
        Duration value{};
        const std::string error = parse_value(text, value);
        return value > std::chrono::hours(24) ? "must be at most 24h, got '" + text + "'" : error;
    });
    Flag& all = flags.toggle("--signal-all", policy.signal_all,
                             "send the forwarded signals to all of the command's processes");
    if (!excluded.empty()) {
        wait.excludes(excluded);
        all.excludes(excluded);
    }
}

WrapperSignals::WrapperSignals() {
    if (process::has_terminal())
        process::block_job_control();
}

WrapperSignals::~WrapperSignals() {
    while (signals_.take() != 0) {
    }
    process::discard_job_control();
}

int WrapperSignals::take() {
    int signal = 0;
    while ((signal = signals_.take()) == process::command_stopped_signal)
        process::follow_stop(signals_.value());
    got_ctrl_c_ = got_ctrl_c_ || signals_.was_ctrl_c();
    return signal;
}

bool WrapperSignals::wait(const process::SupervisedProcess& command, Deadline deadline) {
    pollfd fds[] = {{command.descriptor(), POLLIN, 0},
                    {main_had_exited_ || got_ctrl_c_ ? -1 : command.exit_descriptor(), POLLIN, 0},
                    {descriptor(), POLLIN, 0}};
    poll(fds, 3, api::poll_timeout_until(deadline));
    if (const int signal = take(); signal != 0)
        command.send_signal(signal);
    else if (fds[1].revents != 0)
        main_had_exited_ = true;
    return fds[0].revents != 0;
}

RunExit WrapperSignals::exit_like(const process::CommandExit& end) {
    while (take() != 0) {
    }
    // A command that handles Ctrl-C lets its script continue. After its exit, nothing handles it.
    RunExit result{end.status, {}, got_ctrl_c_ && (end.interrupted || main_had_exited_)};
    if (end.leftovers[0] != 0) {
        result.message =
            "terminated " + std::string(end.leftovers) +
            ", which outlived the command; output may be incomplete (see --wait-children)";
    }
    return result;
}

}  // namespace muster::cli
