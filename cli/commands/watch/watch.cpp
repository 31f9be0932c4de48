#include "cli/commands/watch/watch.h"

#include <fmt/format.h>
#include <sys/random.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/features/history/settings_update.h"
#include "agent/features/hooks/name.h"
#include "agent/features/hooks/scheduler.h"
#include "agent/frontends/api/client/reconnecting_client.h"
#include "agent/frontends/api/client/watch_cursor.h"
#include "agent/platform/format/duration.h"
#include "agent/platform/format/suggest.h"
#include "cli/commands/history.h"
#include "cli/commands/watch/cursor.h"
#include "cli/commands/watch/event_command.h"
#include "cli/commands/watch/failure_reporter.h"
#include "cli/commands/watch/hook_environment.h"
#include "swim/base/lists.h"

namespace muster::cli {

namespace {

struct WatchCommand final : Command {
    std::string on;
    std::optional<std::uint64_t> from;
    std::string cursor;
    std::vector<std::string> command;  // if empty, events are printed
    std::string name;
    std::uint64_t retries = 5;
    std::optional<Duration> timeout;
    std::optional<Duration> shutdown_grace;
    std::string on_failure = "stop";
    bool reports_failures = false;  // both --name and --cursor were given

    void declare(FlagSet& flags) override {
        flags.option("--on", "EVENTS", on,
                     "only these events, as in a hook's `on` setting (default: all, which omits "
                     "host-readmitted and unfenced-leader)");
        flags
            .option("--from", "SEQ", from,
                    "start at this change number, or at the oldest for 0 (default: the next "
                    "change)")
            .check(format::whole_number_error);
        flags.option("--cursor", "FILE", cursor,
                     "save the position in FILE and resume from it; an existing FILE overrides "
                     "--from");
        flags.argument("CMD", command, "the command to run for each event, like a hook");
        flags
            .option("--name", "NAME", name,
                    "the command's name in $MUSTER_KEY (default: the cursor's file name, or watch)")
            .needs("CMD");
        flags.option("--retries", "N", retries, "retries after the command fails (default: 5)")
            .range(0, hooks::max_retries)
            .needs("CMD");
        flags
            .option("--timeout", "DURATION", timeout,
                    "terminate the command after this long, as a failure (default: 60s)")
            .needs("CMD");
        flags
            .option("--shutdown-grace", "DURATION", shutdown_grace,
                    "let the command finish for this long when the watch is stopped (default: 0s)")
            .last_wins()  // musterd-hook@.service gives a value before the user's options
            .needs("CMD");
        flags
            .option("--on-failure", "stop|skip", on_failure,
                    "after the last retry, exit with code 1 or skip the event (default: stop)")
            .one_of({"stop", "skip"})
            .needs("CMD");
    }

    Result<void> validate(bool /*json*/) override {
        if (const auto events = api::watched_events(on); !events)
            return Error{"--on: " + events.error().text};
        if (timeout && (*timeout <= Duration::zero() || *timeout > hooks::max_timeout)) {
            return Error{"--timeout: must be greater than 0 and at most 24h, got " +
                         format::duration_to_string(*timeout)};
        }
        if (shutdown_grace &&
            (*shutdown_grace < Duration::zero() || *shutdown_grace > hooks::max_timeout)) {
            return Error{"--shutdown-grace: must be from 0s to 24h, got " +
                         format::duration_to_string(*shutdown_grace)};
        }
        const bool is_default = name.empty();
        reports_failures = !is_default && !cursor.empty();
        if (is_default)
            name = cursor.empty() ? "watch" : cursor.substr(cursor.rfind('/') + 1);
        if (command.empty() || hooks::is_valid_name(name))
            return {};
        return Error{
            "--name: invalid name '" + name + (is_default ? "' (the cursor's file name)" : "'") +
            ": use 1 to 64 letters, digits, '-', '_' or '.', not starting with '-' or '.'"};
    }

    ExitStatus run(const Context& context) override;
};

// Returns true if one of these events can tell a host to give up the leader's role.
bool can_end_leadership(const hooks::EventSet& events) {
    return events.contains(history::Kind::LeaderLost, {}) ||
           events.contains(history::Kind::UnfencedLeader, {});
}

// Returns true if the record says that the member `self` does not lead, with or without voters.
bool is_leader_lost(const api::WatchRecord& record, BytesView self) {
    const auto is = [&](history::Kind kind) {
        return record.change && record.change->event == history::to_string(kind);
    };
    return is(history::Kind::LeaderLost) ||
           (is(history::Kind::UnfencedLeader) && record.change->subject != self);
}

// Returns the next record if it has already arrived.
std::optional<api::WatchRecord> take_received_record(Client& client) {
    const auto value = client.next_record(Clock::now());
    if (!value || !*value)
        return std::nullopt;
    const auto record = api::decode<api::WatchRecord>(**value, "watch record");
    return record ? std::optional(*record) : std::nullopt;
}

// Follows the journal in order, across restarts of the agent. The position advances only after an
// event has been handled, so the command runs at least once for each event.
class Watcher {
public:
    // REQUIRES: both arguments outlive the watcher, and `options` have been validated.
    Watcher(const Context& context, const WatchCommand& options)
        : context_(context), options_(options), position_{{}, options.from} {
        if (!options.command.empty())
            command_.emplace();
        spec_.name = options.name;
        spec_.timeout = options.timeout.value_or(std::chrono::seconds(60));
        spec_.retries = static_cast<unsigned>(options.retries);
        if (options.reports_failures)
            reporter_.emplace(context.target(), spec_.name, spec_.timeout);
    }

    ExitStatus run();

private:
    static constexpr api::Backoff backoff{std::chrono::milliseconds(100), std::chrono::seconds(5)};

    static std::uint64_t random_seed() {
        std::uint64_t seed = 0;
        return getrandom(&seed, sizeof seed, 0) > 0 ? seed : 0;  // any seed will do for jitter
    }

    // These return errors that a new connection may fix. Fatal errors are printed and set exit_.
    Result<void> follow(Client& client);
    Result<void> refresh_caller(Client& client);
    Result<void> start_page(Client& client);
    Result<void> handle(Client& client, const api::WatchRecord& record);
    Result<void> handle_change(Client& client, const history::ChangeRecord& change);
    Result<void> handle_gap(Client& client, std::uint64_t from, std::optional<std::uint64_t> to);
    Result<void> resync(Client& client, std::uint64_t lost, bool is_delay);
    Result<void> deliver(Client& client, history::Change change, bool is_delay = false);

    void finish_leadership(Client& client, const api::WatchRecord& unhandled);
    Result<std::optional<api::Value>> next_record(Client& client);
    bool attempt(hooks::Call& call, unsigned& failures);
    EventCommand::Outcome run_and_report(const process::Command& command);
    void pause(Clock::time_point until);
    void wait_for_retry(Clock::time_point retry_at);
    void advance();
    void save();
    void print(const std::string& text);

    const Context& context_;
    const WatchCommand& options_;
    std::optional<EventCommand> command_;  // nullopt if events are printed
    std::optional<FailureReporter> reporter_;
    const bool handles_leader_lost_ =
        !options_.command.empty() && can_end_leadership(*api::watched_events(options_.on));
    hooks::Spec spec_;
    hooks::Caller caller_;        // as last fetched
    bool is_agent_gone_ = false;  // set during finish_leadership()
    Random random_{random_seed()};

    api::ReconnectingClient link_{context_.target(), backoff};
    api::WatchCursor position_;       // at the first unhandled change
    api::WatchCursor pending_;        // the position once the current record has been handled
    bool has_saved_ = false;          // this process has tried to write the cursor
    bool is_ahead_ = false;           // see Cursor::is_ahead
    bool dirty_ = false;              // the cursor is behind position_
    bool interrupted_ = false;        // a lost connection was reported, but no resumption yet
    bool started_ = false;            // the agent has accepted a watch
    bool must_reconnect_ = false;     // the current watch started at the wrong position
    std::uint64_t delayed_from_ = 0;  // the first change of the last delay that was reported
    std::optional<ExitStatus> exit_;
};

void Watcher::print(const std::string& text) {
    if (context_.terminal().out(text))
        advance();
    else
        exit_ = ExitStatus::Error;
}

void Watcher::advance() {
    is_ahead_ = is_ahead_ && pending_.next == position_.next;
    position_ = pending_;
    dirty_ = true;
}

void Watcher::save() {
    dirty_ = false;
    has_saved_ = true;
    if (options_.cursor.empty())
        return;
    const Result<void> result =
        write_cursor(options_.cursor, {position_.journal, *position_.next - 1, is_ahead_});
    // The full disk that delays the events may hold the cursor too. At worst, an event is repeated.
    if (!result && position_.next != delayed_from_)
        exit_ = context_.fail(result.error());
}

void Watcher::pause(Clock::time_point until) {
    if (command_)
        return command_->wait(-1, until);
    wait_for_input(-1, until);
}

ExitStatus Watcher::run() {
    if (!options_.cursor.empty()) {
        const Result<std::optional<Cursor>> cursor = read_cursor(options_.cursor);
        if (!cursor)
            return context_.fail(cursor.error());
        if (*cursor) {
            position_ = {(*cursor)->journal, (*cursor)->seq + 1};
            is_ahead_ = (*cursor)->is_ahead && command_;
        }
    }
    for (;;) {
        const Result<void> result = link_.request([&](Client& client) { return follow(client); });
        link_.disconnect();
        if (dirty_)
            save();
        if (exit_ || (command_ && command_->stop_requested()))
            return exit_.value_or(ExitStatus::Done);
        if (result)
            continue;
        if (!started_)
            return context_.fail(result.error());
        if (!std::exchange(interrupted_, true))
            context_.warn(result.error().text + "; retrying");
        pause(link_.retry_at());
    }
}

// Follows the journal on one connection. Succeeds if the caller should exit or reconnect at once.
Result<void> Watcher::follow(Client& client) {
    if (auto result = require_musterd(client); !result)
        return result;
    if (handles_leader_lost_) {
        if (auto result = refresh_caller(client); !result)
            return result;
    }
    for (;;) {
        if (auto result = start_page(client); !result)
            return result;
        std::uint64_t received = 0;
        for (bool done = false; !done; ++received) {
            if (exit_ || must_reconnect_)
                return {};
            if (dirty_ && !client.has_record())
                save();
            // The agent may exit while the command runs, and can send `leader-lost` only if the
            // page has room. So an idle watch starts a new page early.
            if (handles_leader_lost_ && received >= api::watch_page_size / 2 &&
                !client.has_record()) {
                return {};
            }
            const auto value = next_record(client);
            if (!value)
                return value.error();
            if (!*value)
                return {};
            const auto record = api::decode<api::WatchRecord>(**value, "watch record");
            if (!record)
                return record.error();
            if (auto result = handle(client, *record); !result) {
                if (handles_leader_lost_)
                    finish_leadership(client, *record);
                return result;
            }
            done = record->is_done();
        }
    }
}

Result<void> Watcher::refresh_caller(Client& client) {
    Result<hooks::Caller> caller = fetch_caller(client);
    if (!caller)
        return caller.error();
    caller_ = *std::move(caller);
    if (!context_.target().rpc_addr.empty())
        caller_.api.clear();  // a TCP address is not a socket path
    return {};
}

// Once the agent is gone, events wait for its return, because their command may need it. But
// another host is taking over, so this handles the received records at once, up to the last one
// that ends this host's leadership.
void Watcher::finish_leadership(Client& client, const api::WatchRecord& unhandled) {
    std::vector<api::WatchRecord> records{unhandled};
    while (std::optional<api::WatchRecord> record = take_received_record(client))
        records.push_back(*std::move(record));
    while (!records.empty() && !is_leader_lost(records.back(), caller_.name))
        records.pop_back();
    const bool names_successor =
        !records.empty() &&
        records.back().change->event == history::to_string(history::Kind::UnfencedLeader);
    caller_.leader = names_successor ? records.back().change->subject : Bytes();
    caller_.term.reset();
    caller_.quorum = false;
    is_agent_gone_ = true;
    for (const api::WatchRecord& record : records)
        if (exit_ || command_->stop_requested() || !handle(client, record))
            break;
    is_agent_gone_ = false;
}

// Returns nullopt after a termination signal.
Result<std::optional<api::Value>> Watcher::next_record(Client& client) {
    if (!command_)
        return client.next_record(std::nullopt);
    while (!command_->stop_requested()) {
        if (!client.has_record()) {
            command_->wait(client.descriptor(), std::nullopt);
            continue;
        }
        auto record = client.next_record(Clock::now() + api::partial_record_timeout);
        if (!record || *record)
            return record;
        command_->wait(-1, Clock::now());
    }
    return std::optional<api::Value>();
}

Result<void> Watcher::start_page(Client& client) {
    const auto reply =
        client.watch({.from = position_.next, .on = options_.on, .limit = api::watch_page_size});
    if (!reply)
        return reply.error();
    started_ = true;
    link_.reset_backoff();
    pending_ = position_;
    const std::optional<std::uint64_t> lost = pending_.on_started(*reply);
    // A restart loses the changes that the agent could not store. The next events then continue
    // from the journal's members, and not from those that the command has seen.
    const bool is_misled = is_ahead_ && (interrupted_ || !has_saved_);
    must_reconnect_ = lost || (is_misled && reply->paused);
    // A resync must wait for the members, as the records do.
    if (must_reconnect_ && reply->paused) {
        pause(Clock::now() + std::chrono::milliseconds(200));
        return {};
    }
    if (lost) {
        context_.warn(fmt::format(
            "the agent has a new journal (was it renamed, or its data directory emptied?), so any "
            "events after change {} of the old one are lost; starting at change {} of the new one",
            *lost - 1, reply->oldest));
        interrupted_ = false;
        return handle_gap(client, *lost, std::nullopt);
    }
    if (position_.next > pending_.next) {
        const std::string problem =
            position_.journal.empty()
                ? "change " + std::to_string(*position_.next) + " does not exist yet"
                : "the journal ends at change " + std::to_string(reply->newest) +
                      ", before this watch's position (was the data directory "
                      "restored from a copy?)";
        context_.warn(problem + "; starting at change " + std::to_string(reply->from));
    }
    // Save once even if the position is unchanged, so that an unwritable file is reported before
    // the command runs.
    const bool must_save = !has_saved_ || position_.next != pending_.next;
    position_ = pending_;
    if (must_save)
        save();
    if (is_misled && !exit_) {
        if (auto result = resync(client, 0, /*is_delay=*/true);
            !result || exit_ || command_->stop_requested()) {
            return result;
        }
        is_ahead_ = false;
        save();
    }
    if (std::exchange(interrupted_, false))
        context_.warn("resuming at change " + std::to_string(*position_.next));
    return {};
}

Result<void> Watcher::handle(Client& client, const api::WatchRecord& record) {
    pending_ = position_;
    if (pending_.on_record(record)) {
        return record.gap ? handle_gap(client, record.gap->from, record.gap->to)
                          : handle_change(client, *record.change);
    }
    if (pending_.next != position_.next)
        advance();
    return {};
}

Result<void> Watcher::handle_change(Client& client, const history::ChangeRecord& change) {
    if (!command_) {
        print(context_.json() ? history::to_json(change) + '\n' : change_text(change));
        return {};
    }
    // The current leader of a new watch is not in the journal, so no cursor leads back to it. A
    // watch that has no other events to lose stays new until the command has handled this one.
    if (change.seq < position_.next && options_.on == change.event && !options_.cursor.empty())
        ::unlink(options_.cursor.c_str());
    if (std::optional<history::Change> event = history::change_from(change))
        return deliver(client, *std::move(event));
    context_.warn(
        fmt::format("skipping change {}: this version of muster does not know the event '{}'",
                    change.seq, change.event));
    advance();
    return {};
}

Result<void> Watcher::handle_gap(Client& client, std::uint64_t from,
                                 std::optional<std::uint64_t> to) {
    const bool is_delay = to && *to < from;
    const bool is_new_delay = is_delay && std::exchange(delayed_from_, from) != from;
    if (!command_) {
        print((context_.json() ? api::gap_json : gap_text)(from, to));
        return {};
    }
    if (is_new_delay) {
        context_.warn("changes " + std::to_string(from) +
                      " and later are delayed: the agent cannot write its journal (see `muster "
                      "doctor`)");
    } else if (to && !is_delay) {
        context_.warn(fmt::format("changes {} to {} are no longer in the journal", from, *to));
    }
    // What follows a delay is another one, or the delayed changes. Either replaces this resync.
    const bool is_outdated = is_delay && (is_agent_gone_ || client.has_record());
    if (is_outdated || !api::watched_events(options_.on)->wants_resync()) {
        advance();
        return {};
    }
    if (is_delay && api::watched_events(options_.on)->follows_members()) {
        advance();  // only past changes that the watch does not select
        is_ahead_ = true;
        save();
    }
    return resync(client, to ? *to - from + 1 : 0, is_delay);
}

// Like a hook that has lost events, the command gets the member list to resynchronise from.
Result<void> Watcher::resync(Client& client, std::uint64_t lost, bool is_delay) {
    history::Change gap;
    gap.kind = history::Kind::Gap;
    gap.seq = *pending_.next - 1;
    gap.wall_ns = wall_now();
    gap.number = lost;
    return deliver(client, std::move(gap), is_delay);
}

// Runs the command for one change until it succeeds, is skipped, or the watch must exit.
Result<void> Watcher::deliver(Client& client, history::Change change, bool is_delay) {
    if (history::only_announces_settings(change)) {
        advance();
        return {};
    }
    if (!is_agent_gone_) {
        if (auto result = refresh_caller(client); !result)
            return result;
    }
    hooks::Call call;
    if (change.kind == history::Kind::Start || change.kind == history::Kind::Gap) {
        // During a delay the journal's members are out of date. A watch on members can do without
        // them, because it gets nothing until a restarted agent has looked for its peers.
        const bool is_live = is_delay && api::watched_events(options_.on)->follows_members();
        Result<history::MemberSnapshot> members =
            is_live ? fetch_live_snapshot(client) : fetch_member_snapshot(client);
        if (!members)
            return members.error();
        call.members = *std::move(members);
    }
    call.changes = {std::move(change)};
    call.journal_id = pending_.journal;
    // A delay has the number of an event that was handled, but must not look like its repetition.
    if (is_delay)
        call.journal_id += "-" + std::to_string(call.changes.back().wall_ns);
    unsigned failures = 0;
    while (!attempt(call, failures)) {
        if (exit_ || command_->stop_requested())
            return {};
        if (failures > spec_.retries)
            return Error{"the command fails without the agent"};
    }
    advance();
    save();
    return {};
}

// Runs the command once. Returns true if it succeeded or the event is skipped. Otherwise waits for
// the retry delay, unless this was the last attempt.
bool Watcher::attempt(hooks::Call& call, unsigned& failures) {
    command_->wait(-1, Clock::now());  // a signal may have arrived during the last request
    if (command_->stop_requested())
        return false;
    call.attempt = failures + 1;
    hooks::Invocation invocation = hooks::make_invocation(call, spec_, caller_);
    process::Command command;
    command.arguments = options_.command;
    command.environment = inherited_environment();
    command.environment.append_range(invocation.environment);
    command.input = std::move(invocation.input);
    command.capture_output = false;
    const EventCommand::Outcome outcome = run_and_report(command);
    if (outcome.result)
        return true;
    if (command_->stop_requested())
        return false;
    const std::string seq = std::to_string(call.changes.back().seq);
    std::string text = fmt::format("{} failed for change {} ({})", options_.command.front(), seq,
                                   outcome.result.error().text);
    if (outcome.started && ++failures > spec_.retries) {
        text += " after " + pluralize(failures, "attempt", "attempts");
        if (is_agent_gone_) {
            context_.warn(text + "; it will run again when the agent is back");
            return false;
        }
        if (options_.on_failure == "skip") {
            context_.warn(text + "; skipping it");
            if (reporter_)
                reporter_->on_event_skipped();
            return true;
        }
        std::string how = options_.cursor.empty() ? " with --from " + seq : "";
        if (const history::Change& change = call.changes.back();
            change.kind == history::Kind::UnfencedLeader && change.seq < position_.next) {
            how = " without a saved position";
        }
        exit_ =
            context_.fail(fmt::format("{}; exiting (the watch retries this change when it is "
                                      "restarted{}; see also --on-failure)",
                                      text, how));
        return false;
    }
    const Duration delay = hooks::retry_delay(std::max(failures, 1U), random_);
    text += "; retrying in " +
            format::duration_to_string(std::chrono::ceil<std::chrono::seconds>(delay));
    // Without `skip`, the retries continue after the watch's restart, which a unit does by itself.
    if (outcome.started && options_.on_failure == "skip")
        text += fmt::format(" (retry {} of {})", failures, spec_.retries);
    context_.warn(text);
    wait_for_retry(Clock::now() + delay);
    return false;
}

// A role's command may have failed only because the agent was gone. The agent's return therefore
// ends the delay, which would otherwise keep this host from taking the role again.
void Watcher::wait_for_retry(Clock::time_point retry_at) {
    if (!handles_leader_lost_)
        return pause(retry_at);
    bool was_gone = false;
    while (Clock::now() < retry_at && !command_->stop_requested()) {
        const bool is_gone = !context_.connect();
        if (was_gone && !is_gone)
            return;
        was_gone = is_gone;
        pause(std::min(retry_at, Clock::now() + std::chrono::seconds(1)));
    }
}

EventCommand::Outcome Watcher::run_and_report(const process::Command& command) {
    if (reporter_)
        reporter_->on_run_started();
    EventCommand::Outcome outcome =
        command_->run(command, spec_.timeout, options_.shutdown_grace.value_or(Duration::zero()));
    if (reporter_ && outcome.result)
        reporter_->on_run_succeeded();
    else if (reporter_ && !command_->stop_requested())  // an interrupted command has not failed
        reporter_->on_run_failed(outcome.result.error().text);
    return outcome;
}

ExitStatus WatchCommand::run(const Context& context) {
    return Watcher(context, *this).run();
}

}  // namespace

void add_watch_command(CommandTable& table) {
    table.add<WatchCommand>(
        {"watch", Topic::Hooks, "Print events in order, or run a command for each",
         "watch --on member-failed,member-leave --format json\n"
         "watch --on user:deploy --cursor /var/lib/deploy/cursor -- /usr/local/bin/deploy",
         "The watch reconnects if the agent restarts. With --cursor it also resumes after "
         "its own restart.\n\n"
         "CMD runs at least once for each event, with a hook's variables and input. It may"
         " run again after a failure or an interruption, so use $MUSTER_KEY to detect "
         "repeats.\n\n"
         "Events are printed as by `muster history`. Queries are not in the journal and need a "
         "hook. The watch exits with code 1 if no agent is running when it starts. With CMD, "
         "SIGTERM, SIGINT and SIGHUP end the watch with code 0, and stop CMD as a timeout does. "
         "With --shutdown-grace, a running CMD first gets that long to finish, unless a second "
         "signal arrives or its --timeout expires. If --shutdown-grace is repeated, the last value "
         "counts.\n\n"
         "--timeout and --shutdown-grace are at most 24h. Retries have a hook's delays and block "
         "all later events. With --cursor, a watch that has stopped at a failed event tries it "
         "again at its next start. Give each watch its own cursor.\n\n"
         "With --name and --cursor, the watch tells its agent while CMD is failing. While the "
         "watch runs, `muster doctor` shows a note, which becomes a problem once one event has "
         "failed for a minute longer than --timeout.\n\n"
         "If events have expired from the journal, the watch prints a gap, or runs CMD "
         "with MUSTER_EVENT=resync and the member list. If the journal's id has changed, "
         "the gap's `to` is null and $MUSTER_LOST is 0. The events of the new journal "
         "follow. CMD gets a resync only if --on selects gap, start, member-join, member-update or "
         "ring-changed.\n\n"
         "While the agent cannot write its journal, events are delayed. The watch reports that "
         "as a gap whose `to` is less than `from`, with $MUSTER_LOST 0. The events follow "
         "once they are stored.\n\n"
         R"(JSON of a gap: {"gap": {"from":7, "to":12}})"});
}

}  // namespace muster::cli
