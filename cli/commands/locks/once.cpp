#include "cli/commands/locks/once.h"

#include "agent/platform/process/supervisor.h"
#include "cli/commands/leased_command.h"
#include "cli/commands/locks/random_id.h"
#include "cli/commands/locks/retry.h"
#include "cli/flag_set.h"

namespace muster::cli {

ExitStatus run_once(const Context& context, const OnceOptions& options) {
    // Use this host's clock, which cron has fired by. Retries keep both the period and the ID, so
    // that a claim whose reply was lost is still recognised as ours.
    const auto [start, end] = period_at(Duration(wall_now()), options.schedule);
    const Duration length = std::clamp(end - start, std::chrono::seconds(locks::min_period_s),
                                       std::chrono::seconds(locks::max_period_s));
    const api::JobClaimRequest claim{.name = options.name,
                                     .id = random_lock_id(),
                                     .start = static_cast<std::uint64_t>(start.count()),
                                     .every = length};
    // Leave the period to a member that has the program.
    if (const auto unusable =
            check_program(options.command, "not run (the period was not claimed): ")) {
        return report_exit(context, *unusable);
    }
    const Result<api::LockReply> reply =
        request_until_handled(context, commands::job_claim, claim, options.wait);
    if (!reply) {
        const bool in_doubt = reply.error().code == ErrorCode::NoLeader;
        return context.fail(
            (in_doubt ? "not run (the period may have been claimed): " : "not run: ") +
            reply.error().text);
    }
    if (reply->state == locks::State::Claimed) {
        return context.fail(process::exec_unsupervised(
            {options.command, {{"MUSTER_PERIOD", std::to_string(claim.start)}}}));
    }
    if (reply->state != locks::State::Taken) {
        return context.fail("not run: the agent replied with the state '" + reply->state.text +
                            "'");
    }
    // This is the normal case on all hosts but one, and cron would mail the output. The journal
    // needs the line, because systemd reports success even if the run that made the claim failed.
    if (context.terminal().is_interactive() || context.terminal().is_journal())
        context.warn("not run: this period of \"" + options.name + "\" is already claimed");
    return ExitStatus::Done;
}

}  // namespace muster::cli
