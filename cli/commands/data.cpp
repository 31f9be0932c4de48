#include "cli/commands/data.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/table.h"
#include "swim/base/lists.h"

namespace muster::cli {

namespace {

// A value up to this size fits in a request, so the agent can state its exact excess.
constexpr std::size_t max_data_input = 1'000'000;

ExitStatus show_data_write(const Context& context, const Result<api::DataWriteReply>& reply) {
    if (!reply)
        return context.fail(reply.error());
    return context.print(context.json() ? to_json(*reply) : "");
}

std::string data_table(const api::DataReply& reply) {
    std::vector<Row> rows{{"MEMBER", "STATUS", "KEY", "BYTES", "VALUE"}};
    for (const api::MemberData& each : reply.members) {
        for (const auto& [key, value] : each.data) {
            rows.push_back({format::printable(each.member), format::printable(each.status),
                            format::printable(key), std::to_string(value.size()),
                            data_preview(value)});
        }
    }
    return rows.size() == 1 ? "no data\n" : render_table(rows);
}

struct DataSet final : Command {
    api::DataSetRequest request;

    void declare(FlagSet& flags) override {
        flags.argument("KEY", request.key, "the key").required().not_empty();
        flags.argument("VALUE", request.value, "the value, or - for standard input").required();
    }

    ExitStatus run(const Context& context) override {
        if (auto result = read_value_argument(context, request.value); !result)
            return context.fail(result.error());
        return show_data_write(context, context.request(commands::data_set, request));
    }
};

struct DataDelete final : Command {
    api::DataDeleteRequest request;

    void declare(FlagSet& flags) override {
        flags.argument("KEY", request.key, "the key").required().not_empty();
    }

    ExitStatus run(const Context& context) override {
        const auto reply = context.request(commands::data_delete, request);
        if (reply && !reply->changed && !context.json())
            context.warn("warning: this member has no key '" + request.key + "'");
        return show_data_write(context, reply);
    }
};

struct DataGet final : Command {
    api::DataRequest request{.wait = true};

    void declare(FlagSet& flags) override {
        flags.argument("KEY", request.key, "the key").required().not_empty();
        flags.option("--member", "MEMBER", request.member, "the key's owner (default: this member)")
            .not_empty();
    }

    ExitStatus run(const Context& context) override {
        request.local = request.member.empty();
        const Result<api::DataReply> reply = context.request(commands::data, request);
        if (!reply)
            return context.fail(reply.error());
        std::optional<Bytes> value;
        for (const api::MemberData& each : reply->members)
            if (const auto found = each.data.find(request.key); found != each.data.end())
                value = found->second;
        const bool is_stale = warn_of_stale_data(context, *reply);
        if (!value && !is_stale && !context.json()) {
            context.warn(fmt::format("{} has no key '{}' (see `muster data list`)",
                                     request.local ? "this member" : request.member, request.key));
        }
        const ExitStatus status = value ? ExitStatus::Done : ExitStatus::No;
        return context.print(output(context, value, is_stale),
                             is_stale ? ExitStatus::NotReached : status);
    }

    std::string output(const Context& context, const std::optional<Bytes>& value,
                       bool is_stale) const {
        if (context.json()) {
            return api::json_object([&](format::Encoder& json) {
                api::json_field(json, "key", request.key);
                api::json_field(json, "value", value);
                api::json_field(json, "stale", is_stale);
            });
        }
        return value && context.terminal().is_interactive() ? data_for_terminal(*value)
                                                            : value.value_or("");
    }
};

struct DataList final : MusterdCommand {
    api::DataRequest request;

    void declare(FlagSet& flags) override {
        flags.option("--member", "MEMBER", request.member, "only this member's keys").not_empty();
        flags.option("--prefix", "PREFIX", request.prefix, "only keys that start with this text");
        flags.toggle("--wait", request.wait,
                     "wait up to 5s for stale copies, and exit with code 3 if that of a live "
                     "member, or of --member, remains");
    }

    ExitStatus run_with(const Context& context, Client& client) override {
        const Result<api::DataReply> reply = api::read_data_pages(
            request,
            [&](const api::DataRequest& page) { return client.call(commands::data, page); });
        if (!reply)
            return context.fail(reply.error());
        warn_of_stale_data(context, *reply);
        // Waiting cannot help with a member that has failed or left.
        const bool is_stale =
            std::ranges::any_of(reply->members, [this](const api::MemberData& each) {
                return each.stale && (each.status == "alive" || !request.member.empty());
            });
        return context.print(context.json() ? to_json(*reply) : data_table(*reply),
                             is_stale && request.wait ? ExitStatus::NotReached : ExitStatus::Done);
    }
};

}  // namespace

std::string data_preview(BytesView value) {
    constexpr std::size_t max_bytes = 60;
    if (!format::is_utf8(value) || value.contains('\0'))
        return "(binary)";
    if (value.ends_with('\n'))
        value.remove_suffix(1);
    std::size_t end = 0;
    while (end < std::min(value.size(), max_bytes) && value[end] != '\n')
        end += format::utf8_length(value, end);
    return format::printable(value.substr(0, end)) + (end < value.size() ? "..." : "");
}

std::string data_for_terminal(BytesView value) {
    std::string text;
    for (std::size_t at = 0; at < value.size();) {
        const std::size_t end = std::min(value.find_first_of("\n\t", at), value.size());
        text.append(format::printable(value.substr(at, end - at))).append(value.substr(end, 1));
        at = end + 1;
    }
    return text.ends_with('\n') ? text : text + "\n";
}

Result<void> read_value_argument(const Context& context, Bytes& value) {
    if (value != "-")
        return {};
    const Result<std::string> input = context.terminal().in(max_data_input);
    if (!input)
        return Error{input.error().text + " (a value can have at most 64 KiB)"};
    // The command before the pipe has probably failed, and the old value would be lost.
    if (input->empty())
        return Error{"standard input is empty (for an empty value, pass '')"};
    value = *input;
    return {};
}

bool warn_of_stale_data(const Context& context, const api::DataReply& reply) {
    std::string names;
    bool is_any_alive = false;
    for (const api::MemberData& each : reply.members) {
        if (each.stale)
            append_item(names, each.member + " (" + each.status + ")");
        is_any_alive = is_any_alive || (each.stale && each.status == "alive");
    }
    if (!names.empty()) {
        context.warn("this agent lacks the latest data of " + names +
                     (is_any_alive
                          ? "; if this lasts, see `muster doctor`"
                          : "; `muster force-leave --prune MEMBER` forgets such a member"));
    }
    return !names.empty();
}

void add_data_commands(CommandTable& table) {
    constexpr Topic topic = Topic::Members;
    table.add<WithDefaults<DataList>>({"data", topic, "Publish and read values too large for tags",
                                       "data set routes 10.1.0.0/16\ndata get routes --member n2"});
    table.add<DataSet>({"data set", topic, "Set one of this member's keys",
                        "data set routes 10.1.0.0/16\ndata set ssh/host-key -",
                        "Returns once the value is stored on this host. A member can publish 64 "
                        "KiB in total. Put -- before a value that starts with a dash.\n\n"
                        R"(JSON: {"changed":true})"});
    table.add<DataGet>(
        {"data get", topic, "Print the value of a member's key", "data get routes --member n2",
         "Prints the exact bytes, except on a terminal. Exits with code 4 if the key is not set. "
         "Another member's latest write may not be visible yet. Waits up to 5s if a live member's "
         "copy is known to be stale. If the copy is still stale, prints the old value and exits "
         "with code 3.\n\n"
         R"(JSON: {"key":"routes", "value":"10.1.0.0/16", "stale":false})"});
    table.add<DataList>(
        {"data list", topic, "List the keys of all members", "data list",
         R"(JSON: {"index":7, "members":[{"member":"n2", "status":"alive", "stale":false, )"
         R"("data": {"routes":"10.1.0.0/16"}}], "next":null})"});
    table.add<DataDelete>({"data remove", topic, "Remove one of this member's keys",
                           "data remove routes",
                           "Succeeds even if the key is not set.\n\n"
                           R"(JSON: {"changed":true})"});
    table.add_alias("delete");
}

}  // namespace muster::cli
