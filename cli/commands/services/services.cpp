#include "cli/commands/services/services.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <set>

#include "agent/frontends/api/protocol/services.h"
#include "agent/platform/format/duration.h"
#include "cli/commands/services/errors.h"
#include "cli/commands/services/incomplete.h"
#include "cli/commands/services/proxy_config.h"
#include "cli/commands/services/service_watch.h"
#include "cli/member_option.h"
#include "cli/table.h"
#include "swim/base/lists.h"

namespace muster::cli {

namespace {

std::string check_service_name(const std::string& text) {
    const Result<void> valid = cluster::validate_service_name(text);
    return valid ? "" : valid.error().text;
}

std::string check_member_tag_filter(const std::string& text) {
    if (text.contains('='))
        return {};
    return "expected KEY=VALUE, got '" + text + "'; for an instance's own tag, use --instance-tag";
}

std::string member_tag_filter_warning(const std::string& text) {
    if (text.find_first_of("|*?+^$[(\\", text.find('=')) == std::string::npos)
        return format::pair_list_warning(text);
    return "'" + text +
           "' must match exactly here; it is not a regex, as it is in `muster members`";
}

template <class Filter>
Flag& declare_filter(FlagSet& flags, std::string_view name, std::string_view placeholder,
                     Filter& filter, std::string_view help) {
    return flags.option(name, placeholder, filter, help)
        .check([&filter](const std::string& /*text*/) {
            return filter.size() < api::max_tag_filters
                       ? ""
                       : "at most " + std::to_string(api::max_tag_filters) + " values are allowed";
        });
}

template <class Request>
void declare_instance_filters(FlagSet& flags, Request& request) {
    declare_filter(flags, "--tag", "KEY=VALUE", request.tags,
                   "only instances on members with exactly this tag value; repeatable")
        .check(check_member_tag_filter)
        .caution = member_tag_filter_warning;
    declare_filter(flags, "--instance-tag", "TAG", request.instance_tags,
                   "only instances that have this tag of their own; repeatable");
    declare_filter(flags, "--meta", "KEY=VALUE", request.meta,
                   "only instances with exactly this meta value; repeatable");
}

// Joins the items that fit in a table's cell, and counts the others.
std::string short_list_cell(const std::vector<std::string>& items) {
    constexpr std::size_t max_cell_size = 48;
    std::string text;
    std::size_t omitted = 0;
    for (const std::string& item : items)
        if (text.size() + item.size() < max_cell_size)
            append_item(text, item, ",");
        else
            ++omitted;
    if (omitted > 0)
        text += (text.empty() ? "(+" : " (+") + std::to_string(omitted) + ")";
    return text.empty() ? "-" : text;
}

Row description_cells(const api::InstanceInfo& instance) {
    if (instance.undescribed)
        return {"?", "?"};
    std::vector<std::string> tags(instance.instance_tags.size());
    std::ranges::transform(instance.instance_tags, tags.begin(), tag_value_text);
    std::vector<std::string> meta;
    meta.reserve(instance.meta.size());
    for (const auto& [key, value] : instance.meta)
        meta.push_back(tag_value_text(key) + "=" + tag_value_text(value));
    return {short_list_cell(tags), short_list_cell(meta)};
}

std::string address_cell(const api::InstanceInfo& instance) {
    if (instance.has_endpoint())
        return instance.endpoint().to_string();
    const std::string host =
        instance.host.empty() ? instance.addr : format::printable(instance.host);
    return instance.no_port ? host : host + ":" + std::to_string(instance.port);
}

std::string instance_status(const api::InstanceInfo& instance, const api::ServicesReply& reply) {
    std::string text = instance.healthy ? "healthy" : format::printable(instance.reason.text);
    if (instance.reason == services::Health::Unreachable)
        text += " from here";
    else if (instance.healthy && instance.reserve)
        text += " (reserve)";
    else if (instance.healthy && instance.suspect)
        text += " (suspect)";
    else if (instance.healthy && std::ranges::binary_search(reply.doubted, instance.member))
        text += " (by connection test)";
    if (instance.backup)
        text += " (backup)";
    if (instance.extra)
        text += " (extra)";
    if (instance.check && instance.check->up_in) {
        const auto wait = std::chrono::ceil<std::chrono::seconds>(*instance.check->up_in);
        text += " (up in " + format::duration_to_string(wait) + ")";
    }
    return text;
}

std::string instances_text(const api::ServicesReply& reply, bool local) {
    std::vector<Row> rows{{"SERVICE", "MEMBER", "ADDRESS", "WEIGHT", "STATUS"}};
    const bool has_descriptions = std::ranges::any_of(reply.instances, [](const auto& each) {
        return each.undescribed || !each.instance_tags.empty() || !each.meta.empty();
    });
    if (has_descriptions)
        rows.front().insert(rows.front().end(), {"INSTANCE-TAGS", "META"});
    if (local)
        rows.front().insert(rows.front().end(), {"CHECK", "OUTPUT"});
    for (const api::InstanceInfo& instance : reply.instances) {
        rows.push_back({cluster::InstanceName{instance.service, instance.id}.to_string(),
                        format::printable(instance.member), address_cell(instance),
                        std::to_string(instance.weight), instance_status(instance, reply)});
        const Row cells = has_descriptions ? description_cells(instance) : Row();
        rows.back().append_range(cells);
        if (!instance.check)
            continue;
        rows.back().push_back(format::printable(instance.check->kind));
        const Bytes& output = instance.check->output;
        if (const std::size_t last = output.find_last_not_of(" \r\n"); last != Bytes::npos)
            rows.back().push_back(format::printable(output.substr(0, last + 1)));
    }
    return render_table(rows);
}

// Asks the hosts of the instances that are down for the reasons, and returns a line for each.
std::string reasons_for_down(const Context& context, const api::ServicesReply& list) {
    constexpr std::size_t max_asked = 32;
    std::set<Bytes> members;
    std::set<std::string> labels;
    const auto label_of = [](const api::InstanceInfo& each) {
        return cluster::InstanceName{each.service, each.id}.to_string() + " on " + each.member;
    };
    for (const api::InstanceInfo& instance : list.instances) {
        if (instance.reason == services::Health::Down && members.size() < max_asked) {
            members.insert(instance.member);
            labels.insert(label_of(instance));
        }
    }
    if (members.empty())
        return {};
    const auto all = forward(
        context,
        api::ForwardRequest::of({members.begin(), members.end()}, commands::services,
                                api::ServicesRequest{.local = true}, api::check_output_timeout));
    std::string text;
    for (const api::ForwardedReply& answer :
         all ? all->replies : std::vector<api::ForwardedReply>()) {
        const Result<api::ServicesReply> reply = answer.as<api::ServicesReply>();
        if (!reply) {
            text +=
                format::printable(answer.member + " gave no reason: " + reply.error().text) + "\n";
            continue;
        }
        for (const api::InstanceInfo& each : reply->instances) {
            if (labels.contains(label_of(each)) && each.check) {
                const std::string problem = each.check->problem();
                text +=
                    format::printable(label_of(each) + ": " +
                                      (problem.empty() ? "its check has just passed" : problem)) +
                    "\n";
            }
        }
    }
    return text;
}

struct ListServices final : Command {
    api::ServicesRequest request;
    std::string output_format;
    OutputOptions output;
    MemberOption member;

    void declare(FlagSet& flags) override {
        flags.argument("NAME", request.name, "the service (default: all)")
            .check(check_service_name);
        flags.toggle("--healthy", request.healthy, "only healthy instances");
        declare_instance_filters(flags, request);
        flags
            .toggle("--local", request.local,
                    "only this agent's instances, with the last output of their checks")
            .excludes("--watch")
            .excludes("--write");
        member.declare(flags, "like --local, for another member")
            .excludes("--watch")
            .excludes("--write");
        flags
            .option("--format", "text|json|nginx|nginx-servers|haproxy", output_format,
                    "output format (default: text); the proxy formats need NAME")
            .one_of({"text", "json", "nginx", "nginx-servers", "haproxy"});
        output.declare(flags);
    }

    bool is_for_proxy() const { return output_format != "text" && output_format != "json"; }

    Result<void> validate(bool json) override {
        request.local = request.local || !member.name.empty();
        if (output_format.empty())
            output_format = json ? "json" : "text";
        if (json && output_format != "json")
            return Error{"--format can be given only once"};
        // Otherwise any member could add a block, and so redefine a name that the proxy uses.
        if (request.name.empty() && is_for_proxy())
            return Error{"--format " + output_format + " requires NAME"};
        return {};
    }

    ExitStatus run(const Context& context) override {
        if (const Result<void> result = output.check(); !result)
            return context.fail(result.error());
        if (output.watch) {
            // A blank line separates the lists on standard output.
            const char* const end = output.file.empty() && output_format != "json" ? "\n" : "";
            const auto render_list = [&](const auto& reply) { return render(reply) + end; };
            return watch_services(context, {request, render_list, output});
        }
        const Result<api::ServicesReply> reply =
            member.request(context, commands::services, request);
        if (!reply)
            return context.fail(reply.error().text);
        if (reply->instances.empty() && (request.name == "list" || request.name == "ls")) {
            context.warn("found no service named '" + request.name +
                         "'; use 'muster services' to list all");
        }
        if (!reply->incomplete.empty())
            context.warn(incomplete_warning(*reply));
        if (is_too_incomplete_to_write(*reply) && ::access(output.file.c_str(), F_OK) == 0)
            return context.fail(output.file + " is unchanged: try again later, or use --watch");
        const ExitStatus status = output.emit(context, render(*reply));
        // The reasons go to standard error, so that a script that reads the table is not confused.
        if (output_format == "text" && output.file.empty() && !request.local)
            context.terminal().err(reasons_for_down(context, *reply));
        return status;
    }

    std::string render(const api::ServicesReply& reply) const {
        if (output_format == "nginx")
            return nginx_upstream(request.name, reply.instances);
        if (output_format == "nginx-servers")
            return nginx_servers(reply.instances);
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
        declare_instance_filters(flags, request);
    }

    ExitStatus run(const Context& context) override {
        const Result<api::PickReply> reply = context.request(commands::pick, request);
        if (reply) {
            warn_of_omissions(context, *reply);
            return context.show(reply, to_text);
        }
        context.warn(reply.error().text);
        if (reply.error().code != ErrorCode::NoInstance)
            return ExitStatus::Error;
        // The other fields of the reply are not known after an error.
        return context.print(context.json() ? "{\"instances\":[]}\n" : "", ExitStatus::No);
    }

    static void warn_of_omissions(const Context& context, const api::PickReply& reply) {
        if (reply.ignored_extras > 0) {
            context.warn("warning: --key ignores extra instances, of which this service has " +
                         std::to_string(reply.ignored_extras));
        }
        if (reply.incomplete) {
            context.warn(
                "warning: there may be other instances, because the agent lacks some member's data "
                "(see `muster doctor`)");
        }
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
         "Below the table, standard error shows why instances are down, for up to 32 hosts.\n\n"
         "The nginx and haproxy formats print an upstream block or a backend section in "
         "which unhealthy instances are disabled. nginx-servers prints only the server lines.\n\n"
         "`healthy (by connection test)` means that this agent is cut off from the member, which "
         "JSON "
         "lists in `doubted`, but can connect to the instance. A `(reserve)` is in use only "
         "because "
         "no other instance is healthy. A `(backup)` is not in the zone that `prefer_tag` "
         "selects.\n\n"
         "The table shows (+N) for instance tags and meta that do not fit, and ? until they have "
         "arrived. "
         "JSON has all `instance_tags` and `meta`, and `incomplete` names the members whose "
         "instances may be missing.\n\n"
         "With --watch, the command waits for an agent that is down. After the watch or the agent "
         "starts, an existing FILE stays as it is until an instance is healthy. CMD runs at most "
         "once a second, and is retried until it succeeds.\n\n"
         "CMD needs --write and --watch. If the agent does not answer, FILE is unchanged. --local "
         "works before the agent has joined, and cannot be combined with --write or --watch.\n\n"
         R"(JSON: {"index":41, "instances":[{"service":"web", "id":"", "member":"n2", )"
         R"("addr":"10.0.0.2", "port":8080, "weight":1, "healthy":true, "reason":null, )"
         R"("suspect":false, "tags": {"zone":"a"}, ...}]})"});
    table.add<PickInstance>(
        {"pick", topic, "Print the address of a healthy instance",
         "pick web\npick cache --key user:42 -n 2\npick db --instance-tag replica --by nearest",
         "Prints ADDRESS:PORT. Exits with code 4 if no instance is healthy. The JSON has "
         "`instances` as in `muster services`, but without the members' tags. --key ignores "
         "`prefer_tag`. It also ignores extra instances, and counts them in a warning and in "
         "`ignored_extras`."});
}

}  // namespace muster::cli
