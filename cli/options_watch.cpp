#include "cli/options_watch.h"

#include <CLI/CLI.hpp>
#include <algorithm>

#include "agent/api/messages/watch_messages.h"
#include "agent/format/duration.h"
#include "agent/format/escape.h"
#include "agent/format/suggest.h"
#include "agent/hooks/spec.h"
#include "cli/options_parts.h"

namespace muster::cli {

namespace {

// As a hook's: it stands between two colons in each key.
bool is_name(std::string_view text) {
    const auto fits = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               c == '.' || c == '_' || c == '-';
    };
    return !text.empty() && text.size() <= hooks::max_name_size && text.front() != '-' &&
           text.front() != '.' && std::all_of(text.begin(), text.end(), fits);
}

}  // namespace

struct WatchCommand::Raw {
    WatchOptions watch;
    std::string timeout;
    std::string on_failure = "stop";
};

WatchCommand::WatchCommand() : raw_(std::make_unique<Raw>()) {}
WatchCommand::~WatchCommand() = default;

void WatchCommand::add_to(CLI::App& app) {
    Raw& raw = *raw_;
    CLI::App* watch = app.add_subcommand(
        "watch", "each event once and in order, also over restarts; or a command run for each");
    add(*watch, "--on", raw.watch.on, "EVENTS",
        "only these, as a hook's `on`: member-failed,user:deploy (default: all)");
    add(*watch, "--from", raw.watch.from, "SEQ",
        "from the change with this number on; 0: from the oldest (default: from now on)")
        ->check(format::whole_number_error);
    add(*watch, "--cursor", raw.watch.cursor, "FILE",
        "keep in FILE how far it has come, and go on from there; --from is for the first time");
    auto* command = add(*watch, "command", raw.watch.command, "CMD",
                        "run this for each event, as a hook; with its arguments, after --");
    add(*watch, "--name", raw.watch.name, "NAME",
        "with CMD: its name, which is part of each MUSTER_KEY (default: FILE's name, or watch)")
        ->needs(command);
    add(*watch, "--retries", raw.watch.retries, "N",
        "with CMD: tries after the first one that failed (default: 5)")
        ->check(CLI::Range(0U, hooks::max_retries))
        ->needs(command);
    add(*watch, "--timeout", raw.timeout, "DURATION",
        "with CMD: after which it is ended, and has failed (default: 60s)")
        ->needs(command);
    add(*watch, "--on-failure", raw.on_failure, "stop|skip",
        "with CMD: after the last try, end before that event (1), or leave it out (default: stop)")
        ->check(CLI::IsMember({"stop", "skip"}))
        ->needs(command);
}

CommandOptions WatchCommand::chosen() {
    WatchOptions watch = raw_->watch;
    if (const auto interest = api::watched_events(watch.on); !interest)
        throw CLI::ValidationError("--on", interest.error().text);
    if (!raw_->timeout.empty()) {
        const Result<Duration> timeout = format::parse_duration(raw_->timeout);
        if (!timeout)
            throw CLI::ValidationError("--timeout", timeout.error().text);
        if (*timeout <= Duration::zero() || *timeout > hooks::max_timeout)
            throw CLI::ValidationError("--timeout", raw_->timeout + " is not 1ms to 24h");
        watch.timeout = *timeout;
    }
    watch.skips = raw_->on_failure == "skip";
    const bool is_given = !watch.name.empty();
    if (!is_given)
        watch.name =
            watch.cursor.empty() ? "watch" : watch.cursor.substr(watch.cursor.rfind('/') + 1);
    if (!watch.command.empty() && !is_name(watch.name))
        throw CLI::ValidationError(
            "--name", "'" + format::printable(watch.name) + "'" +
                          (is_given ? "" : ", the name of the cursor's file,") +
                          " is not possible (1 to 64 letters, digits, '-', '_', '.', with neither "
                          "'-' nor '.' first)");
    return watch;
}

}  // namespace muster::cli
