#include "cli/commands/locks/once.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/features/locks/jobs.h"
#include "agent/frontends/api/protocol/status.h"
#include "cli/commands/leased_command.h"
#include "cli/commands/locks/job_process.h"
#include "cli/commands/locks/random_id.h"
#include "cli/commands/locks/retry.h"
#include "cli/flag_set.h"
#include "swim/base/shell_words.h"

namespace muster::cli {

namespace {

constexpr Duration max_wait_after_success = std::chrono::seconds(2);

// Returns false where cron might mail the output.
bool is_output_wanted(const Context& context) {
    return context.terminal().is_interactive() || context.terminal().is_journal();
}

// Returns the job's row of `muster jobs`, or nullopt if it has none. Retries until `deadline`.
Result<std::optional<api::JobInfo>> look_up_job(const Context& context, const std::string& name,
                                                Clock::time_point deadline) {
    api::ReconnectingClient link(context.target());
    for (;;) {
        const auto outcome =
            link.exchange(commands::jobs, {},
                          std::max<Duration>(deadline - Clock::now(), api::lock_reply_timeout));
        if (outcome && !outcome->error) {
            const std::vector<api::JobInfo>& jobs = outcome->reply.jobs;
            const auto job =
                std::ranges::find(jobs, api::job_id(locks::job_hash(name)), &api::JobInfo::id);
            return job != jobs.end() ? std::optional(*job) : std::nullopt;
        }
        const Error& error = outcome ? *outcome->error : outcome.error();
        const bool may_pass = outcome ? error.code == ErrorCode::NoLeader : !is_setup_error(error);
        if (!may_pass || Clock::now() >= deadline)
            return error;
        wait_for_input(-1, Clock::now() + locks::retry_interval);
    }
}

// If the lookup fails, the claim that follows reports why.
std::optional<JobPeriod> last_claim(const Context& context, const std::string& name,
                                    Clock::time_point deadline) {
    const Result<std::optional<api::JobInfo>> job = look_up_job(context, name, deadline);
    if (!job || !*job)
        return std::nullopt;
    return JobPeriod{std::chrono::floor<std::chrono::seconds>(Duration((*job)->start_ns)),
                     std::chrono::floor<std::chrono::seconds>(Duration((*job)->end_ns))};
}

// A leader of 0.7.0 takes an outcome for a claim, which would undo `muster jobs remove`.
Result<void> store_outcome(const Context& context, const api::JobFinishRequest& outcome,
                           Duration wait) {
    const Clock::time_point start = Clock::now();
    const Result<std::optional<api::JobInfo>> job =
        look_up_job(context, outcome.claim.name, start + wait);
    if (!job)
        return job.error();
    if (!*job)
        return {};
    const auto reply = request_until_handled(context, commands::job_finish, outcome, wait, start);
    return reply ? Result<void>() : reply.error();
}

ExitStatus run_claimed(const Context& context, const OnceOptions& options,
                       const api::JobClaimRequest& claim) {
    const Result<JobExit> ran =
        run_job({options.command, {{"MUSTER_PERIOD", std::to_string(claim.start)}}});
    if (!ran)
        context.warn(ran.error().text);
    const JobExit end = ran ? *ran : JobExit{static_cast<int>(ExitStatus::Error)};
    const api::JobFinishRequest outcome{claim, static_cast<std::uint64_t>(end.code)};
    // Without an outcome, a repeat exits with 0. So only a failure is worth a long wait, or a mail
    // from cron.
    const Duration wait =
        end.code == 0 ? std::min(options.wait, max_wait_after_success) : options.wait;
    const Result<void> stored = store_outcome(context, outcome, wait);
    if (!stored && (end.code != 0 || is_output_wanted(context)))
        context.warn("warning: the job's outcome may not have been stored: " + stored.error().text);
    die_like(end);
    return static_cast<ExitStatus>(end.code);
}

// Returns true if this member has made the job's last claim.
Result<bool> has_run_here(const Context& context, const OnceOptions& options) {
    const Result<std::optional<api::JobInfo>> job =
        look_up_job(context, options.name, Clock::now() + options.wait);
    const Result<api::StatsReply> stats = job ? context.request(commands::stats) : job.error();
    if (!stats)
        return stats.error();
    return *job && (*job)->member == api::stat(*stats, "agent", "name");
}

ExitStatus skip_taken(const Context& context, const OnceOptions& options,
                      const api::LockReply& reply) {
    const std::string period = "this period of \"" + options.name + "\"";
    // With code 0, a retry by systemd or a script would hide the failure.
    if (reply.exit_code.value_or(0) != 0) {
        const Result<bool> is_repeat = has_run_here(context, options);
        if (!is_repeat)
            return context.fail("not run: " + is_repeat.error().text);
        if (*is_repeat) {
            context.warn(
                fmt::format("not run: {} has already failed on this host, with exit code {} (to "
                            "run it again, first run `muster jobs remove {}`)",
                            period, *reply.exit_code, shell_argument(options.name)));
            return static_cast<ExitStatus>(*reply.exit_code);
        }
    }
    // This is the normal case on all hosts but one.
    if (is_output_wanted(context))
        context.warn("not run: " + period + " is already claimed");
    return ExitStatus::Done;
}

}  // namespace

ExitStatus run_once(const Context& context, const OnceOptions& options) {
    const Duration started_at(wall_now());
    // Leave the period to a member that has the program.
    if (const auto unusable =
            check_program(options.command, "not run (the period was not claimed): ")) {
        return report_exit(context, *unusable);
    }
    // Use this host's clock, which cron has fired by. Retries keep both the period and the ID, so
    // that a claim whose reply was lost is still recognised as ours.
    const Clock::time_point first_attempt = Clock::now();
    const auto [start, end] = period_to_claim(started_at, options.schedule, [&] {
        return last_claim(context, options.name, first_attempt + options.wait);
    });
    const Duration length = std::clamp(end - start, std::chrono::seconds(locks::min_period_s),
                                       std::chrono::seconds(locks::max_period_s));
    const api::JobClaimRequest claim{.name = options.name,
                                     .id = random_lock_id(),
                                     .start = static_cast<std::uint64_t>(start.count()),
                                     .every = length};
    const Result<api::LockReply> reply =
        request_until_handled(context, commands::job_claim, claim, options.wait, first_attempt);
    if (!reply) {
        const bool in_doubt = reply.error().code == ErrorCode::NoLeader;
        return context.fail(
            (in_doubt ? "not run (the period may have been claimed): " : "not run: ") +
            reply.error().text);
    }
    if (reply->state == locks::State::Claimed)
        return run_claimed(context, options, claim);
    if (reply->state != locks::State::Taken) {
        return context.fail("not run: the agent replied with the state '" + reply->state.text +
                            "'");
    }
    return skip_taken(context, options, *reply);
}

}  // namespace muster::cli
