#include "cli/commands/services/service.h"

#include <fmt/format.h>

#include <chrono>

#include "agent/features/services/http_check.h"
#include "agent/platform/format/duration.h"
#include "cli/commands/drain.h"
#include "cli/commands/services/errors.h"
#include "cli/commands/services/service_run.h"
#include "cli/member_option.h"

namespace muster::cli {

namespace {

// Declares the argument NAME[.ID], which sets the request's name and ID.
template <class Request>
void declare_instance(FlagSet& flags, Request& request) {
    flags.argument("NAME[.ID]", request.name, "the service, and optionally the instance's ID")
        .required()
        .assign = [&request](const std::string& text) -> std::string {
        const Result<cluster::InstanceName> name = cluster::InstanceName::parse(text);
        if (!name)
            return name.error().text;
        request.name = name->service;
        request.id = name->id;
        return {};
    };
}

struct RunService final : Command {
    api::ServiceAttachRequest request;
    Readiness readiness;
    // A proxy's reload may have to wait a second for the previous one.
    std::optional<Duration> linger;
    process::ChildPolicy children;
    std::vector<std::string> command;

    void declare(FlagSet& flags) override {
        declare_instance(flags, request);
        flags.option("--port", "PORT", request.port, "the port, if the instance is not declared")
            .range(1, 65535);
        flags
            .option("--weight", "N", request.weight,
                    "the weight, if the instance is not declared (default: 1)")
            .range(0, cluster::max_service_weight);
        flags
            .option("--instance-tag", "TAG", request.instance_tags,
                    "a tag of the instance; repeatable")
            .also_called("--tag")
            .not_empty();
        flags.option("--meta", "KEY=VALUE", request.meta, "metadata of the instance; repeatable");
        flags
            .option("--ready-path", "PATH", readiness.path,
                    "wait until an HTTP GET of this path returns a 2xx status")
            .check([](const std::string& text) {
                return services::is_http_path(text) ? ""
                                                    : "must start with '/' and have at most 1024 "
                                                      "printable ASCII characters without spaces";
            });
        flags
            .option("--ready-command", "SCRIPT", readiness.command,
                    "wait until this shell command succeeds")
            .not_empty();
        flags
            .option("--linger", "DURATION", linger,
                    "time from detaching to passing a termination signal on (default: 2s, and "
                    "usually until this host has left the service's rings)")
            .not_empty();
        declare_child_flags(flags, children);
        flags.argument("CMD", command, "the command and its arguments").required();
    }
    Result<void> validate(bool /*json*/) override {
        if (const Result<void> result = request.validate(); !result)
            return result.error();
        if (!linger || *linger <= std::chrono::hours(1))
            return {};
        return Error{"--linger: must be at most 1h, got " + format::duration_to_string(*linger)};
    }
    ExitStatus run(const Context& context) override {
        return run_service(context, request, readiness, command, linger, children);
    }
};

struct ReportService final : Command {
    api::ServiceReportRequest request;

    explicit ReportService(bool up) { request.up = up; }

    void declare(FlagSet& flags) override {
        declare_instance(flags, request);
        flags.option("--check", "ID", request.check, "one of several TTL checks");
        flags.option("--note", "NOTE", request.note, "shown by `muster services --local`")
            .check([](const std::string& text) {
                return text.size() <= api::max_note_size
                           ? ""
                           : fmt::format("at most {} bytes are allowed, got {}", api::max_note_size,
                                         text.size());
            });
    }
    ExitStatus run(const Context& context) override {
        if (const auto reply = context.request(commands::service_report, request); !reply)
            return context.fail(reply.error().text);
        if (!context.json())
            return ExitStatus::Done;
        return context.print(api::json_object(
            [&](format::Encoder& json) { api::json_field(json, "passing", request.up); }));
    }
};

// `service drain`, and with `undo` the released `service undrain`.
struct DrainService final : Command {
    api::ServiceDrainRequest request;
    std::vector<std::string> words;
    MemberOption member;

    explicit DrainService(bool undo) { request.undo = undo; }

    void declare(FlagSet& flags) override {
        if (request.undo) {
            declare_instance(flags, request);
        } else {
            flags.argument("on|off NAME[.ID]", words, "start or end the drain of this instance");
            declare_drain_time(flags, request.time);
        }
        member.declare(flags);
    }
    // A single word is the instance, as in released versions, even if it is `on`.
    Result<void> validate(bool /*json*/) override {
        if (request.undo)
            return {};
        if (words.size() == 2 && !is_switch(words.front()))
            std::swap(words.front(), words.back());
        if (words.empty() || words.size() > 2 || (words.size() == 2 && !is_switch(words.front())))
            return Error{"expected on or off, and NAME[.ID]"};
        request.undo = words.size() == 2 && words.front() == "off";
        if (request.undo && request.time > Duration::zero())
            return Error{"--for cannot be combined with off"};
        const Result<cluster::InstanceName> name = cluster::InstanceName::parse(words.back());
        if (!name)
            return Error{"NAME[.ID]: " + name.error().text};
        request.name = name->service;
        request.id = name->id;
        return {};
    }
    static bool is_switch(const std::string& word) { return word == "on" || word == "off"; }

    ExitStatus run(const Context& context) override {
        if (const auto reply = member.request(context, commands::service_drain, request); !reply) {
            const bool lacks_name = words.size() == 1 && is_switch(words.front());
            return context.fail(
                reply.error().text +
                (lacks_name ? "; add the service's name after " + words.front() : ""));
        }
        if (!context.json())
            return ExitStatus::Done;
        return context.print(api::json_object(
            [&](format::Encoder& json) { api::json_field(json, "drained", !request.undo); }));
    }
};

struct TagService final : Command {
    api::ServiceTagsRequest request;
    MemberOption member;

    void declare(FlagSet& flags) override {
        declare_instance(flags, request);
        flags.option("--add", "TAG", request.add, "add this tag; repeatable").not_empty();
        flags.option("--remove", "TAG", request.remove, "remove this tag; repeatable").not_empty();
        flags.toggle("--reset", request.reset, "first return to the declared tags");
        member.declare(flags);
    }
    Result<void> validate(bool /*json*/) override { return request.validate(); }
    ExitStatus run(const Context& context) override {
        const auto reply = member.request(context, commands::service_tags, request);
        return context.show(reply, [](const api::ServiceTagsReply& each) {
            std::string text;
            for (const Bytes& tag : each.instance_tags)
                text += format::printable(tag) + "\n";
            return text;
        });
    }
};

}  // namespace

void add_local_service_commands(CommandTable& table) {
    constexpr Topic topic = Topic::Services;
    table.add_group({"service", topic, "Offer an instance on this host, or report its health",
                     "service run web --port 8080 -- /usr/local/bin/web\nservice pass worker"});
    table.add<RunService>(
        {"service run", topic, "Offer an instance while a command runs",
         "service run web --port 8080 -- /usr/local/bin/web\n"
         "service run web.b --linger 5s -- /usr/local/bin/web",
         "Runs the command, and announces the instance once its port accepts connections. "
         "The instance goes down as soon as the command exits. The command keeps running "
         "while the agent is down.\n\n"
         "The --ready options are tried every 250ms, for up to 10s each, until they have passed "
         "once. SCRIPT gets the instance's address in MUSTER_ADDR.\n\n"
         "If only muster gets SIGTERM, SIGINT or SIGQUIT, the instance goes down first and the "
         "command gets the signal after --linger, so that other hosts have time to stop using it. "
         "A second signal ends the wait. Ctrl-C reaches the command at once.\n\n"
         "Exits with the command's exit code (126 or 127 if it cannot be started, 128+N "
         "after signal N).\n\n"
         "--linger is at most 1h. SIGHUP, SIGUSR1 and SIGUSR2 are passed on at once. Signals go to "
         "the command's main process. If that is a shell, stopping it also stops its children. "
         "Processes that remain after --wait-children, or after muster itself is killed, get "
         "SIGTERM, and SIGKILL 10s later.\n\n"
         "An undeclared instance needs --port, may have a --weight from 0 to 100, and is listed "
         "only while it is attached. A declared instance needs an `attached` check. If it has "
         "none, or if the options contradict the declaration, muster exits with code 1 without "
         "starting the command. If the agent is down or refuses the "
         "instance, muster prints the reason and retries."});
    table.add<ReportService, true>(
        {"service pass", topic, "Report that an instance works", "service pass worker",
         R"(The instance must be declared with check = "ttl". It goes down unless the next )"
         "report arrives within its ttl.\n\n"
         R"(JSON: {"passing":true})"});
    table.add<ReportService, false>({"service fail", topic, "Report that an instance has failed",
                                     "service fail worker --note overloaded",
                                     "The instance must be declared with check = \"ttl\".\n\n"
                                     R"(JSON: {"passing":false})"});
    table.add<DrainService, false>(
        {"service drain", topic, "Stop or resume the traffic to one instance",
         "service drain on web --for 10m\nservice drain off web --member web-2",
         "A drained instance stays out of use if it restarts, but not if it is deregistered. With "
         "a data directory, the drain also survives a restart of the agent or the host. The "
         "command returns once the instance's host has stored the change, and fails if it cannot. "
         "Without on or off, it starts a drain.\n\n"
         R"(JSON: {"drained":true})"});
    table.add<DrainService, true>({"service undrain", topic, "The same as `service drain off`",
                                   "service undrain web", R"(JSON: {"drained":false})"});
    table.add<TagService>({"service tags", topic, "Change an instance's tags",
                           "service tags db --add primary --remove replica --member db-2",
                           "Applies all changes in one step, and prints the resulting tags. "
                           "Differences from the declared or registered tags survive reloads and, "
                           "with a data directory, restarts of the agent.\n\n"
                           R"(JSON: {"instance_tags":["primary"]})"});
}

}  // namespace muster::cli
