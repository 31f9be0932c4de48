#include "cli/commands/services/output_watch.h"

#include <fmt/format.h>
#include <unistd.h>

#include "cli/commands/services/errors.h"
#include "cli/commands/watch/event_command.h"

namespace muster::cli {

namespace {

Result<bool> write_and_warn(const Context& context, const OutputOptions& options,
                            const std::string& content) {
    const auto warn = [&](const std::string& text) { context.warn("warning: " + text); };
    return update_output_file(options.file, content, {options.in_place, warn});
}

// ReloadCommand runs the user's command on request, at most once a second, until it succeeds.
class ReloadCommand {
public:
    // REQUIRES: `context` and `runner` outlive this object.
    ReloadCommand(const Context& context, EventCommand& runner, std::vector<std::string> arguments)
        : runner_(runner), log_(context) {
        command_.arguments = std::move(arguments);
        command_.environment = inherited_environment();
        command_.capture_output = false;
    }

    void request() { pending_ = !command_.arguments.empty(); }
    // Returns when run_if_due() should be called next, or nullopt if no run is pending.
    Deadline due() const { return pending_ ? Deadline(earliest_) : std::nullopt; }

    void run_if_due() {
        if (!pending_ || Clock::now() < earliest_ || runner_.stop_requested())
            return;
        const Result<void> result = runner_.run(command_, timeout).result;
        pending_ = !result;
        delay_ = pending_ ? std::clamp<Clock::duration>(2 * delay_, min_interval, max_retry_delay)
                          : Clock::duration::zero();
        earliest_ = Clock::now() + std::max<Clock::duration>(delay_, min_interval);
        const std::string& program = command_.arguments.front();
        if (!pending_)
            log_.succeeded(program + " succeeded");
        else if (!runner_.stop_requested())
            log_.failed(fmt::format("{} failed ({}); retrying", program, result.error().text));
    }

private:
    static constexpr auto timeout = std::chrono::seconds(60);
    static constexpr auto min_interval = std::chrono::seconds(1);
    static constexpr auto max_retry_delay = std::chrono::seconds(8);

    EventCommand& runner_;
    RetryLog log_;
    process::Command command_;
    bool pending_ = false;
    Clock::duration delay_{};  // before the next retry; zero after a success
    Clock::time_point earliest_{};
};

class OutputWatch {
public:
    // REQUIRES: `context` and `options` outlive the watch.
    OutputWatch(const Context& context, const OutputOptions& options,
                const api::ServicesRequest& request)
        : context_(context),
          options_(options),
          feed_(context.target(), request, runner_.signal_descriptor()),
          reload_(context, runner_, options.command),
          agent_log_(context),
          file_log_(context),
          doubt_log_(context) {}

    ExitStatus run(const NextOutput& next);

private:
    // A busy cluster changes its view far more often than a proxy needs to know.
    static constexpr auto min_read_interval = std::chrono::milliseconds(100);
    // An unchanged list is read this often, which repairs the file and detects a hung agent.
    static constexpr auto max_read_interval = std::chrono::seconds(10);

    void note_doubt(bool is_in_doubt);
    bool print(const std::string& content);
    void write(const WatchedOutput& output);

    const Context& context_;
    const OutputOptions& options_;
    EventCommand runner_;
    InstanceFeed feed_;
    ReloadCommand reload_;
    RetryLog agent_log_;
    RetryLog file_log_;
    RetryLog doubt_log_;
    std::optional<std::string> printed_;
    bool unloaded_ = false;  // the file may have changed since the command was requested
};

ExitStatus OutputWatch::run(const NextOutput& next) {
    for (bool has_read = false; !runner_.stop_requested();) {
        const Clock::time_point start = Clock::now();
        const Deadline due = reload_.due();
        const Clock::duration interval = max_read_interval;
        const Result<WatchedOutput> reply =
            next(feed_, due ? std::min(*due - start, interval) : interval);
        runner_.wait(-1, Clock::now());  // a signal cancels the request, which is not an error
        if (runner_.stop_requested())
            break;
        if (!reply) {
            if (!has_read && is_setup_error(reply.error()))
                return context_.fail(reply.error().text);
            agent_log_.failed(reply.error().text + "; retrying");
        } else {
            agent_log_.succeeded("the agent is available");
            note_doubt(reply->is_in_doubt);
            if (!options_.file.empty())
                write(*reply);
            else if (!print(reply->content))
                return ExitStatus::Error;
            // An earlier watch may have exited between writing the file and running the command.
            if (!std::exchange(has_read, true) && ::access(options_.file.c_str(), F_OK) == 0)
                reload_.request();
        }
        reload_.run_if_due();
        runner_.wait(-1, start + min_read_interval);
    }
    return ExitStatus::Done;
}

void OutputWatch::note_doubt(bool is_in_doubt) {
    if (is_in_doubt) {
        doubt_log_.failed(
            "the agent has lost contact with most members; keeping the servers that it can reach");
    } else {
        doubt_log_.succeeded("the agent is in contact with the members again");
    }
}

bool OutputWatch::print(const std::string& content) {
    return std::exchange(printed_, content) == content ||
           context_.print(content) == ExitStatus::Done;
}

void OutputWatch::write(const WatchedOutput& output) {
    const std::string& file = options_.file;
    if (!output.keep_until.empty() && ::access(file.c_str(), F_OK) == 0 &&
        !file_has_content(file, output.content)) {
        return file_log_.failed(fmt::format("keeping {} until {}", file, output.keep_until));
    }
    const Result<bool> replaced = write_and_warn(context_, options_, output.content);
    // A file may have been replaced although syncing its directory failed.
    if (!replaced || *replaced)
        unloaded_ = true;
    if (!replaced)
        return file_log_.failed(replaced.error().text + "; retrying");
    file_log_.succeeded(file + " is up to date");
    if (std::exchange(unloaded_, false))
        reload_.request();
}

}  // namespace

void OutputOptions::declare(FlagSet& flags) {
    flags.option("--write", "FILE", file, "replace FILE if it differs, atomically where possible")
        .not_empty();
    flags.toggle("--in-place", in_place, "overwrite FILE instead, for a container that mounts it")
        .needs("--write");
    flags.toggle("--watch", watch, "keep running, and print or write each change");
    flags.argument("CMD", command, "the command to run at the start and after FILE changes")
        .needs("--write")
        .needs("--watch");
}

ExitStatus OutputOptions::emit(const Context& context, const std::string& content) const {
    if (file.empty())
        return context.print(content);
    const Result<bool> replaced = write_and_warn(context, *this, content);
    return replaced ? ExitStatus::Done : context.fail(replaced.error());
}

ExitStatus watch_output(const Context& context, const OutputOptions& options,
                        const api::ServicesRequest& request, const NextOutput& next) {
    return OutputWatch(context, options, request).run(next);
}

}  // namespace muster::cli
