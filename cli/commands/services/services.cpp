#include "cli/commands/services/services.h"

#include <chrono>

#include "agent/api/protocol/services.h"
#include "agent/format/duration.h"
#include "cli/commands/services/errors.h"
#include "cli/commands/services/proxy_config.h"
#include "cli/commands/services/service_run.h"
#include "cli/commands/services/service_watch.h"
#include "cli/table.h"

namespace muster::cli {

namespace {

std::string check_service_name(const std::string& text) {
    const Result<void> valid = cluster::validate_service_name(text);
    return valid ? "" : valid.error().text;
}

void declare_member_tags(FlagSet& flags, format::TextMap& tags) {
    flags
        .option("--tag", "KEY=VALUE", tags,
                "only instances on members with exactly this tag value; repeatable")
        .check([&tags](const std::string& /*text*/) {
            return tags.size() < api::max_tag_filters
                       ? ""
                       : "at most " + std::to_string(api::max_tag_filters) + " tags are allowed";
        });
}

// Declares the argument NAME[.ID], which sets the request's name and ID.
template <class Request>
void declare_instance(FlagSet& flags, Request& request) {
    flags.argument("NAME[.ID]", request.name, "the service, and the ID of one of several instances")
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

std::string instance_status(const api::InstanceInfo& instance) {
    std::string text = instance.healthy ? "healthy" : format::printable(instance.reason);
    if (instance.healthy && instance.suspect)
        text += " (suspect)";
    if (instance.check && instance.check->up_in) {
        const auto wait = std::chrono::ceil<std::chrono::seconds>(*instance.check->up_in);
        text += " (up in " + format::duration_to_string(wait) + ")";
    }
    return text;
}

std::string instances_text(const api::ServicesReply& reply, bool local) {
    std::vector<Row> rows{{"SERVICE", "MEMBER", "ADDRESS", "WEIGHT", "STATUS"}};
    if (local)
        rows.front().insert(rows.front().end(), {"CHECK", "OUTPUT"});
    for (const api::InstanceInfo& instance : reply.instances) {
        rows.push_back({cluster::InstanceName{instance.service, instance.id}.to_string(),
                        format::printable(instance.member), instance.endpoint().to_string(),
                        std::to_string(instance.weight), instance_status(instance)});
        if (!instance.check)
            continue;
        rows.back().push_back(format::printable(instance.check->kind));
        const Bytes& output = instance.check->output;
        if (const std::size_t last = output.find_last_not_of(" \r\n"); last != Bytes::npos)
            rows.back().push_back(format::printable(output.substr(0, last + 1)));
    }
    return render_table(rows);
}

struct ListServices final : Command {
    api::ServicesRequest request;
    std::string output_format;
    OutputOptions output;

    void declare(FlagSet& flags) override {
        flags.argument("NAME", request.name, "the service (default: all)")
            .check(check_service_name);
        flags.toggle("--healthy", request.healthy, "only healthy instances");
        declare_member_tags(flags, request.tags);
        flags
            .toggle("--local", request.local,
                    "only this agent's instances, with the last output of their checks")
            .excludes("--watch")
            .excludes("--write");
        flags
            .option("--format", "text|json|nginx|haproxy", output_format,
                    "output format (default: text); the proxy formats need NAME")
            .one_of({"text", "json", "nginx", "haproxy"});
        output.declare(flags);
    }

    bool is_for_proxy() const { return output_format == "nginx" || output_format == "haproxy"; }

    std::string validate(bool json) override {
        if (output_format.empty())
            output_format = json ? "json" : "text";
        if (json && output_format != "json")
            return "--format can be given only once";
        // Otherwise any member could add a block, and so redefine a name that the proxy uses.
        if (request.name.empty() && is_for_proxy())
            return "--format " + output_format + " requires NAME";
        return {};
    }

    ExitStatus run(const Context& context) override {
        if (const Result<void> result = output.check(); !result)
            return context.fail(result.error());
        if (output.watch) {
            // A blank line separates the lists on standard output.
            const char* const end = output.file.empty() && output_format != "json" ? "\n" : "";
            const auto render_list = [&](const auto& reply) { return render(reply) + end; };
            return watch_services(context, {request, render_list, output, is_for_proxy()});
        }
        const Result<api::ServicesReply> reply = context.request(commands::services, request);
        if (!reply)
            return context.fail(service_error_text(reply.error()));
        if (reply->instances.empty() && (request.name == "list" || request.name == "ls")) {
            context.warn("found no service named '" + request.name +
                         "'; use 'muster services' to list all");
        }
        return output.emit(context, render(*reply));
    }

    std::string render(const api::ServicesReply& reply) const {
        if (output_format == "nginx")
            return nginx_upstream(request.name, reply.instances);
        if (output_format == "haproxy")
            return haproxy_backend(request.name, reply.instances);
        return output_format == "json" ? api::to_json(reply) : instances_text(reply, request.local);
    }
};

struct PickInstance final : Command {
    api::PickRequest request;

    void declare(FlagSet& flags) override {
        flags.argument("NAME", request.name, "the service").required().check(check_service_name);
        flags
            .option("--by", "round-robin|random|nearest", request.by,
                    "how to choose (default: round-robin)")
            .one_of({"round-robin", "random", "nearest"});
        flags
            .option("--key", "KEY", request.key,
                    "choose by hashing, so that all hosts send this key to the same instance")
            .excludes("--by");
        flags.option("-n", "N", request.count, "print up to N different instances (default: 1)")
            .range(1, api::max_picks);
        declare_member_tags(flags, request.tags);
    }

    ExitStatus run(const Context& context) override {
        const Result<api::PickReply> reply = context.request(commands::pick, request);
        if (reply)
            return context.show(reply, to_text);
        context.warn(service_error_text(reply.error()));
        if (reply.error().code != ErrorCode::NoInstance)
            return ExitStatus::Error;
        return context.print(context.json() ? api::to_json(api::PickReply{}) : "", ExitStatus::No);
    }

    static std::string to_text(const api::PickReply& reply) {
        std::string text;
        for (const api::InstanceInfo& instance : reply.instances)
            text += instance.endpoint().to_string() + "\n";
        return text;
    }
};

struct RunService final : Command {
    api::ServiceAttachRequest request;
    // A proxy's reload may have to wait a second for the previous one.
    Duration linger = std::chrono::seconds(2);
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
            .option("--linger", "DURATION", linger,
                    "time from detaching to passing a termination signal on (default: 2s)")
            .not_empty();
        declare_child_flags(flags, children);
        flags.argument("CMD", command, "the command and its arguments").required();
    }
    std::string validate(bool /*json*/) override {
        if (linger <= std::chrono::hours(1))
            return {};
        return "--linger: must be at most 1h, got " + format::duration_to_string(linger);
    }
    ExitStatus run(const Context& context) override {
        return run_service(context, request, command, linger, children);
    }
};

struct ReportService final : Command {
    api::ServiceReportRequest request;

    explicit ReportService(bool up) { request.up = up; }

    void declare(FlagSet& flags) override {
        declare_instance(flags, request);
        flags.option("--note", "NOTE", request.note, "shown by `muster services --local`")
            .check([](const std::string& text) {
                return text.size() <= api::max_note_size
                           ? ""
                           : "at most " + std::to_string(api::max_note_size) +
                                 " bytes are allowed, got " + std::to_string(text.size());
            });
    }
    ExitStatus run(const Context& context) override {
        if (const auto reply = context.request(commands::service_report, request); !reply)
            return context.fail(service_error_text(reply.error()));
        if (!context.json())
            return ExitStatus::Done;
        return context.print(api::json_object(
            [&](format::Encoder& json) { api::json_field(json, "passing", request.up); }));
    }
};

}  // namespace

void add_service_commands(CommandTable& table) {
    constexpr Topic topic = Topic::Services;
    table.add<ListServices>(
        {"services", topic, "List service instances, or configure a proxy",
         "services\n"
         "services web --healthy --format json\n"
         "services web --format nginx --write web.conf --watch -- nginx -s reload",
         "The nginx and haproxy formats print an upstream block or a backend section in "
         "which unhealthy instances are disabled.\n\n"
         "With --watch, the command waits for an agent that is down or has not joined, and"
         " FILE stays as it is meanwhile. The proxy formats also keep their servers while "
         "the agent is cut off from all other members. CMD runs at most once a second, and"
         " is retried until it succeeds.\n\n"
         "CMD needs --write and --watch. After an error, FILE is unchanged. --local works "
         "before the agent has joined, and cannot be combined with --write or --watch.\n\n"
         R"(JSON: {"index":41, "instances":[{"service":"web", "id":"", "member":"n2", )"
         R"("addr":"10.0.0.2", "port":8080, "weight":1, "healthy":true, "reason":null, )"
         R"("suspect":false, "tags": {"zone":"a"}, ...}]})"});
    table.add<PickInstance>(
        {"pick", topic, "Print the address of a healthy instance",
         "pick web\npick cache --key user:42 -n 2\npick db --by nearest",
         "Prints ADDRESS:PORT. Exits with code 4 if no instance is healthy. The JSON has "
         "the `instances` of `muster services`."});
    table.add_group({"service", topic, "Offer an instance on this host, or report its health",
                     "service run web --port 8080 -- /usr/local/bin/web\nservice pass worker"});
    table.add<RunService>(
        {"service run", topic, "Offer an instance while a command runs",
         "service run web --port 8080 -- /usr/local/bin/web\n"
         "service run web.b --linger 5s -- /usr/local/bin/web",
         "Runs the command, and announces the instance once its port accepts connections. "
         "The instance goes down as soon as the command exits. The command keeps running "
         "while the agent is down.\n\n"
         "On SIGTERM, SIGINT or SIGQUIT, the instance goes down first and the command gets"
         " the signal after --linger, when other hosts have stopped using it. A second "
         "signal ends the wait.\n\n"
         "Exits with the command's exit code (126 or 127 if it cannot be started, 128+N "
         "after signal N).\n\n"
         "--linger is at most 1h. SIGHUP, SIGUSR1 and SIGUSR2 are passed on at once. "
         "Signals go to the main process. Processes that outlast --wait-children, or a "
         "killed muster, get SIGTERM, and SIGKILL 10s later.\n\n"
         "An undeclared instance needs --port, may have a --weight from 0 to 100, and is "
         "listed only while it is attached. If the options contradict a declaration, "
         "muster exits with code 1 without starting the command. If the agent is down or "
         "refuses the instance, muster prints the reason and retries. It looks for a "
         "restarted agent every 50ms."});
    table.add<ReportService, true>(
        {"service pass", topic, "Report that an instance works", "service pass worker",
         R"(The instance must be declared with check = "ttl". It goes down unless the next )"
         "report arrives within its ttl.\n\n"
         R"(JSON: {"passing":true})"});
    table.add<ReportService, false>({"service fail", topic, "Report that an instance has failed",
                                     "service fail worker --note overloaded",
                                     "The instance must be declared with check = \"ttl\".\n\n"
                                     R"(JSON: {"passing":false})"});
}

}  // namespace muster::cli
