#include "cli/commands/services/services.h"

#include <chrono>

#include "agent/api/protocol/services.h"
#include "agent/format/duration.h"
#include "cli/commands/services/errors.h"
#include "cli/commands/services/proxy_config.h"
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
}

}  // namespace muster::cli
