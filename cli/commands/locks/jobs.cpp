// `muster jobs` lists and removes the jobs of `muster once`.
#include "cli/commands/locks/locks.h"
#include "cli/commands/locks/retry.h"
#include "cli/commands/locks/text.h"

namespace muster::cli {

namespace {

struct ListJobsCommand final : Command {
    ExitStatus run(const Context& context) override {
        return context.show(context.request(commands::jobs, {}), jobs_table);
    }
};

struct RemoveJobCommand final : Command {
    api::JobRemoveRequest request;

    void declare(FlagSet& flags) override {
        flags.argument("NAME", request.name, "the job").not_empty();
        flags.option("--id", "ID", request.id, "the job's ID, if its name is unknown").not_empty();
    }
    Result<void> validate(bool /*json*/) override { return request.validate(); }
    ExitStatus run(const Context& context) override {
        const Result<api::LockReply> reply =
            request_until_handled(context, commands::job_remove, request, default_retry_time);
        if (!reply)
            return context.fail(reply.error());
        const bool removed = reply->token != 0;
        if (context.json()) {
            return context.print(api::json_object(
                [&](format::Encoder& json) { api::json_field(json, "removed", removed); }));
        }
        const std::string job = request.name.empty() ? request.id : "\"" + request.name + "\"";
        return context.print((removed ? "removed job " : "there is no job ") +
                             format::printable(job) + "\n");
    }
};

}  // namespace

void add_job_commands(CommandTable& table) {
    table.add<ListJobsCommand>({"jobs", Topic::Locks, "List or remove the jobs of `muster once`",
                                "jobs\njobs remove report"});
    table.add<ListJobsCommand>(
        {"jobs list", Topic::Locks, "List each job with its last period, host and outcome",
         "jobs list",
         "PERIOD is the start of the last period that was claimed, and MEMBER claimed it. A name "
         "or member that neither the leader nor this agent's history knows is shown as - (null in "
         "JSON). OUTCOME has the exit code of a failed run. It is - while the job runs, and if its "
         "host could not report the end. Fails if there is no leader.\n\n"
         R"(JSON: {"jobs":[{"id":"5f1c0e9a7b23", "name":"report", "member":"n1", )"
         R"("start":"2026-01-02T03:00:00.000Z", "end":"2026-01-02T04:00:00.000Z", )"
         R"("exit_code":0}]})"});
    table.add<RemoveJobCommand>(
        {"jobs remove", Topic::Locks, "Forget a job, so that its period can be claimed again",
         "jobs remove report",
         "The next `muster once` runs the job, even if it has already run in this period. A run in "
         "progress is not stopped. Also succeeds if there is no such job.\n\n"
         R"(JSON: {"removed":true}, or false if there was no such job)"});
}

}  // namespace muster::cli
