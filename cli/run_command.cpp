// `muster run --as-leader`: the guard of a command, from before it may start until all of it is
// gone. What may happen when is decided by agent/api/client/lease.h; the processes
// are agent/process/supervisor.h's.
#include <poll.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <functional>
#include <optional>
#include <utility>

#include "agent/api/client/lease.h"
#include "agent/api/messages/messages_leader.h"
#include "agent/format/duration.h"
#include "agent/format/escape.h"
#include "agent/os/clock.h"
#include "agent/process/program.h"
#include "agent/process/supervisor.h"
#include "cli/commands/watch/event_command.h"
#include "cli/run_parts.h"
#include "cli/termination_signals.h"
#include "swim/base/errno_text.h"

namespace muster::cli {

using api::Command;
using api::LeaseCountdown;
using api::LeaseTerms;
using std::chrono::milliseconds;

namespace {

constexpr auto wait_between = milliseconds(100);
constexpr auto answer_patience = std::chrono::seconds(10);
constexpr auto commit_patience = std::chrono::minutes(1);  // many may wait for a slow disk

Duration from_ms(std::uint64_t ms) {
    return milliseconds(static_cast<std::int64_t>(ms));
}

std::uint64_t calendar_now() {
    return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::seconds>(
                                          std::chrono::system_clock::now().time_since_epoch())
                                          .count());
}

}  // namespace

// How a run ended.
struct Ended {
    int status = 0;
    std::string why = {};  // if not by the command itself: for a person
};

// One run of a command. Parts of it are kept by name, as the rules need them in several places.
class CommandRun {
public:
    using Connect = std::function<Result<Client>()>;
    CommandRun(Connect connect, const RunOptions& asked, Terminal& terminal)
        : connect_(std::move(connect)), asked_(asked), terminal_(terminal) {}

    // Either how it ended, or what went wrong.
    Result<Ended> operator()();

private:
    Result<Led> ask(Command command, const std::string& body, Deadline deadline);
    Result<Led> hold(Deadline deadline, bool wants);
    Result<Led> hold_or_connect();
    Result<api::LeaderReply> ask_leader();
    Result<std::optional<Ended>> wait_to_lead();
    Ended not_run(const Led& led);
    std::string why_not(const Led& led) const;
    void say_trouble(const Result<Led>& led);
    Result<std::optional<Ended>> look_for_program() const;
    std::optional<Error> use_key();
    Result<Ended> run_it();
    void renew(Deadline deadline);
    void hold_anew();
    std::string why_lost();
    void release(bool resign);
    process::KillDeadlines moments() const { return {until_->terminate_at(), until_->kill_at()}; }

    Connect connect_;
    std::optional<Client> client_;  // none: it was lost before the command ran
    const RunOptions& asked_;
    Terminal& terminal_;
    os::Clock clock_;
    TerminationSignals signals_;
    process::SupervisedProcess command_;
    std::optional<LeaseCountdown> until_;
    LeaseTerms terms_;
    Led held_;
    bool connected_ = true;
    std::string told_;     // what it was last said to wait for
    std::string refusal_;  // of the last renewal: why this host leads no longer
};

Result<Led> CommandRun::ask(Command command, const std::string& body, Deadline deadline) {
    const Result<Client::Reply> reply = client_->call_within(command, body, deadline);
    if (!reply)
        return reply.error();
    const Result<api::ElectionReply> led = api::read_led(reply->body);
    if (!led)
        return led.error();
    return Led{reply->error, *led};
}

// The end counts from before the question: the answer may have lain in the socket (F21).
Result<Led> CommandRun::hold(Deadline deadline, bool wants) {
    std::string body;
    encode_body(api::HoldRequest{.name = asked_.name, .wants = wants, .unfenced = asked_.unfenced},
                body);
    const TimePoint before = clock_.now();
    Result<Led> led = ask(Command::LeaderHold, body, deadline);
    if (!led || !led->error.empty())
        return led;
    if (!until_) {
        const Duration lease = from_ms(led->reply.full_ms);
        terms_ = {lease, asked_.grace.value_or(api::default_grace(lease)),
                  api::lease_margin(lease)};
        until_.emplace(terms_);
    }
    until_->renewed(before, clock_.now(), from_ms(led->reply.lease_ms));
    return led;
}

// One try to lead. After an error the next one begins with a new connection.
Result<Led> CommandRun::hold_or_connect() {
    if (!client_) {
        Result<Client> client = connect_();
        if (!client)
            return client.error();
        client_.emplace(*std::move(client));
    }
    Result<Led> led = hold(Clock::now() + answer_patience, !asked_.no_wait);
    if (!led)
        client_.reset();
    return led;
}

Result<api::LeaderReply> CommandRun::ask_leader() {
    const Result<Client::Reply> reply =
        client_->call_within(Command::Leader, {}, Clock::now() + answer_patience);
    if (!reply)
        return reply.error();
    return api::read_leader(reply->body);
}

// In a crontab that is the same on all hosts it is no news that another one leads, and a line would
// be a mail. That nobody does is: it runs nowhere.
Ended CommandRun::not_run(const Led& led) {
    Ended ended{static_cast<int>(ExitStatus::No)};
    if (asked_.no_wait && led.reply.not_leader) {
        const Result<api::LeaderReply> leader = ask_leader();
        if (leader && leader->leader && !leader->self)
            return ended;
    }
    const std::string waited = asked_.wait ? "this host did not lead within " +
                                                 format::duration_to_string(*asked_.wait) + ": "
                                           : "";
    ended.why = "not run: " + waited + why_not(led);
    return ended;
}

// Two scripts of one interpreter are one name, if nobody gives them others. Not after a holder that
// vanished: another name would have that one's token.
std::string CommandRun::why_not(const Led& led) const {
    const bool taken = !asked_.named && led.error.ends_with("is held by another command");
    return led.error + (taken ? " (--name gives this one a name of its own)" : "");
}

// That another host leads is what it waits for, and no news. An agent that does not answer is,
// once, however it says so; and a name that this host cannot have though it leads.
void CommandRun::say_trouble(const Result<Led>& led) {
    const bool held = led && led->reply.held && !led->reply.gives_up;
    const std::string trouble = !led ? "no answer" : held ? led->error : "";
    if (std::exchange(told_, trouble) != trouble && !trouble.empty())
        terminal_.err("muster: " + format::printable(led ? why_not(*led) : led.error().text) +
                      "; trying again\n");
}

// None: it leads. Else how it ends. Nothing runs yet, so an agent that is restarted meanwhile ends
// nothing: it is waited for, too.
Result<std::optional<Ended>> CommandRun::wait_to_lead() {
    Deadline last;
    if (asked_.wait)
        last = Clock::now() + std::chrono::ceil<Clock::duration>(*asked_.wait);
    for (;;) {
        Result<Led> led = hold_or_connect();
        const bool over = asked_.no_wait || (last && Clock::now() >= *last);
        if (!led && over)
            return led.error();
        if (led && led->error.empty()) {
            held_ = *std::move(led);
            return std::optional<Ended>();
        }
        if (led && !led->reply.not_leader && !led->reply.gives_up && !led->reply.held)
            return Error{led->error};
        if (over)
            return std::optional(not_run(*led));
        say_trouble(led);
        pollfd signal{signals_.descriptor(), POLLIN, 0};
        poll(&signal, 1, static_cast<int>(wait_between.count()));
        if (const int number = signals_.take(); number != 0)
            return std::optional(Ended{process::signalled_status + number});
    }
}

// None: it is there. Else how a start of it would end.
Result<std::optional<Ended>> CommandRun::look_for_program() const {
    const auto program = process::Program::prepare(asked_.command, own_environment(), "");
    if (!program)
        return program.error();
    const int missing = program->check_executable();
    if (missing == 0)
        return std::optional<Ended>();
    return std::optional(Ended{missing == ENOENT ? process::not_found : process::cannot_execute,
                               "not run, and its key is not used: cannot run " +
                                   asked_.command.front() + ": " + errno_text(missing)});
}

std::optional<Error> CommandRun::use_key() {
    std::string body;
    const auto lasts = std::chrono::duration_cast<std::chrono::seconds>(asked_.lasts);
    encode_body(
        api::OnceRequest{.key = asked_.once,
                         .expiry = calendar_now() + static_cast<std::uint64_t>(lasts.count())},
        body);
    const Result<Led> used = ask(Command::LeaderOnce, body, Clock::now() + commit_patience);
    if (!used)
        return used.error();
    if (!used->error.empty())
        return Error{used->error};
    return std::nullopt;
}

void CommandRun::release(bool resign) {
    if (!connected_)
        return;
    std::string body;
    encode_body(api::ReleaseRequest{.name = asked_.name,
                                    .resign = resign,
                                    .hold_off = resign ? asked_.hold_off : Duration::zero()},
                body);
    (void)ask(Command::LeaderRelease, body, Clock::now() + answer_patience);
}

// Asks again. An agent that does not answer, or says no, ends the command: at once if it says so,
// else when the lease has no more room.
void CommandRun::renew(Deadline deadline) {
    const Result<Led> led = hold(deadline, /*wants=*/false);
    if (!led) {
        connected_ = false;
        refusal_ = led.error().text;
        return;
    }
    if (!led->error.empty() || led->reply.term != held_.reply.term) {
        refusal_ = led->error.empty() ? "another term has begun" : led->error;
        until_->terminate_now(clock_.now());
    }
    command_.set_deadlines(moments());
}

// After something that may have taken longer than the lease that was told: nothing runs yet that
// its end would have to end. The same term is the same tenure.
void CommandRun::hold_anew() {
    until_.emplace(terms_);
    renew(Clock::now() + answer_patience);
}

// A leader whose voters are silent refuses nothing: its lease runs out.
std::string CommandRun::why_lost() {
    if (!refusal_.empty())
        return refusal_;
    const Result<api::LeaderReply> leader = ask_leader();
    if (!leader)
        return leader.error().text;
    if (leader->reachable < leader->needed)
        return std::to_string(leader->reachable) + " of " + std::to_string(leader->voters.size()) +
               " voters reachable (see `muster leader`)";
    return "its lease was not renewed in time (was this host stopped, or very busy?)";
}

Result<Ended> CommandRun::run_it() {
    process::SupervisedCommand command{asked_.command, {}, terms_.grace};
    if (held_.reply.term != 0) {
        command.environment.emplace_back("MUSTER_TERM", std::to_string(held_.reply.term));
        command.environment.emplace_back("MUSTER_CLUSTER", held_.reply.cluster);
    }
    if (const auto error = command_.start(command, moments()))
        return *error;
    TimePoint next_ask = until_->next_poll_at(clock_.now());
    bool was_killed = false;
    for (;;) {
        const TimePoint now = clock_.now();
        if (now >= until_->kill_at()) {
            command_.kill_all();  // the supervisor has not done it, or is about to
            was_killed = true;
        }
        const bool asks = connected_ && !until_->is_terminating(now);
        if (asks && now >= next_ask) {
            const Duration left = until_->terminate_at() - now;
            renew(Clock::now() + std::chrono::ceil<Clock::duration>(left));
            next_ask = until_->next_poll_at(clock_.now());
            continue;
        }
        const Duration left = (asks ? next_ask : until_->kill_at()) - now;
        const auto ms = std::chrono::ceil<milliseconds>(left).count();
        pollfd fds[] = {{signals_.descriptor(), POLLIN, 0}, {command_.descriptor(), POLLIN, 0}};
        poll(fds, 2, static_cast<int>(std::clamp<std::int64_t>(ms, 0, 1000)));
        if (const int signal = signals_.take(); signal != 0)
            command_.send_signal(signal);
        if (fds[1].revents == 0)
            continue;
        const std::optional<process::CommandExit> end = command_.read_exit();
        if (end && end->orphaned && !was_killed)
            return Ended{asked_.lost_status,
                         asked_.name + " was ended, since the process that watched it was killed"};
        if (end && (end->lost || end->orphaned))
            return Ended{
                asked_.lost_status,
                asked_.name + " was ended, since this host leads no longer: " + why_lost()};
        if (end)
            return Ended{end->status};
    }
}

Result<Ended> CommandRun::operator()() {
    const Result<std::optional<Ended>> ended = wait_to_lead();
    if (!ended)
        return ended.error();
    if (*ended)
        return **ended;
    if (const std::string wrong = api::validate_lease_terms(terms_); !wrong.empty()) {
        release(/*resign=*/false);
        return Error{wrong};
    }
    if (!asked_.once.empty()) {
        if (held_.reply.term == 0)
            return Error{
                "--once needs voters, which remember the key, and none are configured "
                "(start musterd with --voter and --expect on some hosts)"};
        Result<std::optional<Ended>> missing = look_for_program();
        if (!missing || *missing) {
            release(/*resign=*/!asked_.no_wait);  // another host may have it
            return missing ? Result(**std::move(missing)) : missing.error();
        }
        if (const auto error = use_key()) {
            release(/*resign=*/false);
            return Ended{static_cast<int>(ExitStatus::No), "not run: " + error->text};
        }
        hold_anew();
        if (const int number = signals_.take(); number != 0) {
            release(/*resign=*/false);
            return Ended{process::signalled_status + number,
                         "not run, though its key is used: asked to end"};
        }
    }
    if (!connected_ || until_->is_terminating(clock_.now())) {
        release(/*resign=*/false);
        const char* what = asked_.once.empty() ? "not run" : "not run, though its key is used";
        return Ended{asked_.lost_status,
                     what + (", since this host leads no longer: " + why_lost())};
    }
    Result<Ended> status = run_it();
    release(/*resign=*/!asked_.no_wait);
    return status;
}

ExitStatus Run::operator()(const RunOptions& asked) {
    const Result<Ended> ended = CommandRun([this] { return connect(); }, asked, *terminal_)();
    if (!ended)
        return fail(ended.error().text);
    if (!ended->why.empty())
        fail(ended->why);
    return static_cast<ExitStatus>(ended->status);
}

}  // namespace muster::cli
