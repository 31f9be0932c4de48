// `muster watch`: each event once and in order, over restarts of the agent and of this; printed, or
// given to a command as the agent gives it to a hook. docs/hooks.md, "muster watch".
#include <poll.h>
#include <sys/random.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include "agent/api/messages/shapes.h"
#include "agent/format/duration.h"
#include "agent/format/escape.h"
#include "agent/history/change_record.h"
#include "agent/hooks/invocation.h"
#include "agent/hooks/scheduler.h"
#include "cli/commands/watch/cursor.h"
#include "cli/commands/watch/event_command.h"
#include "cli/commands/watch/hook_environment.h"
#include "cli/flag_set.h"
#include "cli/render_history.h"
#include "cli/run_parts.h"

namespace muster::cli {

namespace {

// Few enough that they wait in the socket while a command runs: the agent drops a client that
// leaves its output unread.
constexpr std::uint64_t records_at_once = 32;
constexpr auto first_pause = std::chrono::milliseconds(100);
constexpr auto last_pause = std::chrono::seconds(5);
// The rest of a record follows at once; an agent that was stopped within one does not hold us.
constexpr auto rest_patience = std::chrono::milliseconds(100);

std::uint64_t random_seed() {
    std::uint64_t seed = 0;
    const ssize_t size = getrandom(&seed, sizeof seed, 0);
    return size > 0 ? seed : 0;  // of the jitter of retries: any number will do
}

}  // namespace

class WatchRun {
public:
    using Connect = std::function<Result<Client>()>;
    WatchRun(Connect connect, const Options& options, const WatchOptions& asked, Terminal& terminal)
        : connect_(std::move(connect)), options_(options), asked_(asked), terminal_(terminal) {
        if (!asked.command.empty())
            command_.emplace();
        spec_.name = asked.name;
        spec_.timeout = asked.timeout;
        spec_.retries = asked.retries;
    }

    ExitStatus operator()();

private:
    // Each of these: the error is of the connection, and it is worth another one. What ends the
    // run, with a word about it, is in ends_.
    std::optional<Error> follow();
    std::optional<Error> begin(Client& client);
    std::optional<Error> change_journal(Client& client, const api::WatchReply& reply);
    std::optional<Error> take(Client& client, const api::WatchRecord& record);
    std::optional<Error> tell_change(Client& client, const history::ChangeRecord& change);
    std::optional<Error> tell_gap(Client& client, std::uint64_t from,
                                  std::optional<std::uint64_t> to, std::uint64_t last);
    std::optional<Error> call(Client& client, history::Change change);

    Result<std::optional<api::Value>> next_record(Client& client);
    bool try_it(const hooks::Call& call, const hooks::Caller& caller, unsigned& failures);
    void pause(Clock::duration duration);
    void came_to(std::uint64_t next);
    void save();
    void print(const std::string& text, std::uint64_t next);
    void say(const std::string& text);
    void fail(const std::string& text);

    Connect connect_;
    const Options& options_;
    const WatchOptions& asked_;
    Terminal& terminal_;
    std::optional<EventCommand> command_;  // none: lines are printed
    hooks::Spec spec_;
    Random chance_{random_seed()};

    std::string journal_;                // empty: of none yet
    std::optional<std::uint64_t> next_;  // the first change that is not done with; none: from now
    bool saved_ = false;                 // by this process
    bool unsaved_ = false;
    bool interrupted_ = false;  // said so, and not yet that it goes on
    bool began_ = false;        // since the last error
    bool elsewhere_ = false;    // what was begun is not to be gone on with
    std::optional<ExitStatus> ends_;
};

void WatchRun::say(const std::string& text) {
    terminal_.err("muster: " + format::printable(text) + "\n");
}

void WatchRun::fail(const std::string& text) {
    say(text);
    ends_ = ExitStatus::Error;
}

void WatchRun::print(const std::string& text, std::uint64_t next) {
    if (terminal_.out(text))
        came_to(next);
    else
        ends_ = ExitStatus::Error;
}

void WatchRun::came_to(std::uint64_t next) {
    next_ = next;
    unsaved_ = true;
}

void WatchRun::save() {
    unsaved_ = false;
    if (asked_.cursor.empty())
        return;
    if (const auto error = write_cursor(asked_.cursor, {.journal = journal_, .seq = *next_ - 1}))
        fail(error->text);
}

void WatchRun::pause(Clock::duration duration) {
    if (command_)
        return command_->wait(-1, Clock::now() + duration);
    const auto ms = std::chrono::ceil<std::chrono::milliseconds>(duration).count();
    poll(nullptr, 0, static_cast<int>(ms));
}

ExitStatus WatchRun::operator()() {
    next_ = asked_.from;
    if (!asked_.cursor.empty()) {
        const Result<std::optional<Cursor>> cursor = read_cursor(asked_.cursor);
        if (!cursor) {
            fail(cursor.error().text);
            return *ends_;
        }
        if (*cursor) {
            journal_ = (*cursor)->journal;
            next_ = (*cursor)->seq + 1;
        }
    }
    bool was_there = false;
    Clock::duration wait = first_pause;
    for (;;) {
        began_ = elsewhere_ = false;
        const std::optional<Error> error = follow();
        if (unsaved_)
            save();
        if (command_ && command_->is_asked_to_end() && !ends_)
            ends_ = ExitStatus::Done;
        if (ends_)
            return *ends_;
        was_there = was_there || began_;
        if (!error)
            continue;
        if (!was_there) {
            fail(error->text);
            return *ends_;
        }
        if (began_)
            wait = first_pause;
        if (!std::exchange(interrupted_, true))
            say(error->text + "; trying again");
        pause(wait);
        wait = std::min<Clock::duration>(2 * wait, last_pause);
    }
}

// None: ends_ is set, or it is to be begun again at once.
std::optional<Error> WatchRun::follow() {
    Result<Client> client = connect_();
    if (!client)
        return client.error();
    for (;;) {
        if (auto error = begin(*client))
            return error;
        for (bool done = false; !done;) {
            if (ends_ || elsewhere_)
                return std::nullopt;
            if (unsaved_ && !client->has_record())
                save();
            const auto record = next_record(*client);
            if (!record)
                return record.error();
            if (!*record)
                return std::nullopt;
            const Result<api::WatchRecord> read = api::read_watched(**record);
            if (!read)
                return read.error();
            if (auto error = take(*client, *read))
                return error;
            done = read->done;
        }
    }
}

// None: we are asked to end.
Result<std::optional<api::Value>> WatchRun::next_record(Client& client) {
    if (!command_)
        return client.next_record(std::nullopt);
    while (!command_->is_asked_to_end()) {
        if (!client.has_record()) {
            command_->wait(client.descriptor(), std::nullopt);
            continue;
        }
        Result<std::optional<api::Value>> record = client.next_record(Clock::now() + rest_patience);
        if (!record || *record)
            return record;
        command_->wait(-1, Clock::now());
    }
    return std::optional<api::Value>();
}

std::optional<Error> WatchRun::begin(Client& client) {
    const auto reply = client.watch({.from = next_, .on = asked_.on, .limit = records_at_once});
    if (!reply)
        return reply.error();
    began_ = true;
    if (!journal_.empty() && reply->journal != journal_)
        return change_journal(client, *reply);
    if (next_.value_or(0) > reply->from)
        say(journal_.empty()
                ? "there is no change " + std::to_string(*next_) + " yet: beginning with " +
                      std::to_string(reply->from)
                : "the journal ends with change " + std::to_string(reply->newest) +
                      ", before what was seen of it (is its data directory an older copy?); going "
                      "on with " +
                      std::to_string(reply->from));
    const bool moved = !std::exchange(saved_, true) || next_ != reply->from;
    journal_ = reply->journal;
    next_ = reply->from;
    // Also of one that there is: a file that cannot be written is an error now, and not after the
    // command has run.
    if (moved)
        save();
    if (std::exchange(interrupted_, false))
        say("going on with change " + std::to_string(*next_));
    return std::nullopt;
}

std::optional<Error> WatchRun::change_journal(Client& client, const api::WatchReply& reply) {
    const std::string before = std::exchange(journal_, reply.journal);
    say("the agent's journal is another one than before (was its data directory emptied, or "
        "has it another name now?): what followed change " +
        std::to_string(next_.value_or(1) - 1) + " of the old one is not known; going on with " +
        std::to_string(reply.oldest) + ", the oldest of the new one");
    interrupted_ = false;
    if (auto error = tell_gap(client, next_.value_or(1), std::nullopt, reply.oldest - 1)) {
        journal_ = before;
        return error;
    }
    elsewhere_ = true;  // it was begun by a number of the old one
    return std::nullopt;
}

std::optional<Error> WatchRun::take(Client& client, const api::WatchRecord& record) {
    if (record.gap)
        return tell_gap(client, record.gap->from, record.gap->to, record.gap->to);
    if (record.change)
        return record.change->seq < *next_ ? std::nullopt : tell_change(client, *record.change);
    if (record.next > *next_)
        came_to(record.next);
    return std::nullopt;
}

std::optional<Error> WatchRun::tell_change(Client& client, const history::ChangeRecord& change) {
    if (!command_) {
        print(options_.json ? change_json(change) : change_text(change), change.seq + 1);
        return std::nullopt;
    }
    std::optional<history::Change> event = history::change_from(change);
    if (event)
        return call(client, *std::move(event));
    say("change " + std::to_string(change.seq) + " is a " + change.event +
        ", which this version does not know: left out");
    came_to(change.seq + 1);
    return std::nullopt;
}

// `last`: the change before the one to go on with.
std::optional<Error> WatchRun::tell_gap(Client& client, std::uint64_t from,
                                        std::optional<std::uint64_t> to, std::uint64_t last) {
    if (!command_) {
        print((options_.json ? api::gap_json : gap_text)(from, to), last + 1);
        return std::nullopt;
    }
    if (to)
        say("changes " + std::to_string(from) + " to " + std::to_string(*to) +
            " are not kept any more");
    // As the agent tells a hook that has lost some: who is there, to put right what was missed.
    history::Change gap;
    gap.kind = history::Kind::Gap;
    gap.seq = last;
    gap.wall_ns = wall_now();
    gap.number = to ? *to - from + 1 : 0;
    return call(client, std::move(gap));
}

// Runs the command for it until it has succeeded, or is given up.
std::optional<Error> WatchRun::call(Client& client, history::Change change) {
    const std::uint64_t seq = change.seq;
    Result<hooks::Caller> caller = ask_caller(client);
    if (!caller)
        return caller.error();
    if (!options_.rpc_addr.empty())
        caller->api.clear();  // it is no socket
    hooks::Call call;
    if (change.kind == history::Kind::Start || change.kind == history::Kind::Gap) {
        Result<history::MemberSnapshot> members = ask_members(client);
        if (!members)
            return members.error();
        call.members = *std::move(members);
    }
    call.changes = {std::move(change)};
    call.journal_id = journal_;
    unsigned failures = 0;
    while (!try_it(call, *caller, failures)) {
        if (ends_ || command_->is_asked_to_end())
            return std::nullopt;
    }
    came_to(seq + 1);
    save();
    return std::nullopt;
}

// One try. True: this event is done with. Else it is to be tried again now, unless we are to end.
bool WatchRun::try_it(const hooks::Call& call, const hooks::Caller& caller, unsigned& failures) {
    hooks::Call now = call;
    now.attempt = failures + 1;
    hooks::Invocation given = hooks::make_invocation(now, spec_, caller);
    process::Command command;
    command.arguments = asked_.command;
    command.environment = own_environment();
    command.environment.insert(command.environment.end(), given.environment.begin(),
                               given.environment.end());
    command.input = std::move(given.input);
    command.capture_output = false;
    const EventCommand::End end = command_->run(command, spec_.timeout);
    if (end.ok)
        return true;
    if (command_->is_asked_to_end())
        return false;
    const std::string what = asked_.command.front() + " has failed for change " +
                             std::to_string(call.changes.back().seq) + " (" + end.why + ")";
    if (end.started && ++failures > spec_.retries) {
        const std::string tries =
            what + ", after " + std::to_string(failures) + (failures == 1 ? " try: " : " tries: ");
        if (asked_.skips) {
            say(tries + "left out, as --on-failure is skip");
            return true;
        }
        fail(tries + "ending before it, so that nothing is left out (the next start tries it " +
             (asked_.cursor.empty()
                  ? "again with --from " + std::to_string(call.changes.back().seq) + ", or "
                  : "again; ") +
             "see --on-failure)");
        return false;
    }
    const Duration wait = hooks::retry_delay(std::max(failures, 1U), chance_);
    say(what + ": trying again in " +
        std::to_string(std::chrono::ceil<std::chrono::seconds>(wait).count()) + " s" +
        (end.started ? ", " + std::to_string(failures) + " of " + std::to_string(spec_.retries)
                     : ""));
    pause(std::chrono::ceil<Clock::duration>(wait));
    return false;
}

ExitStatus Run::operator()(const WatchOptions& asked) {
    return WatchRun([this] { return connect_to_musterd(); }, *options_, asked, *terminal_)();
}

}  // namespace muster::cli
