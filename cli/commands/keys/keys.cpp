#include "cli/commands/keys/keys.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/platform/format/saved_text.h"
#include "cli/commands/hosts/admin.h"
#include "cli/commands/hosts/hosts.h"
#include "cli/commands/keys/fingerprint.h"
#include "cli/commands/keys/key_requests.h"
#include "cli/commands/keys/keygen.h"
#include "cli/commands/keys/rotate.h"
#include "cli/table.h"

namespace muster::cli {

namespace {

using format::printable;

std::vector<MemberKeys> key_status_members(std::span<const MemberKeys> members) {
    std::vector<MemberKeys> shown(members.begin(), members.end());
    std::erase_if(shown, [](const auto& member) { return !member.is_required() && !member.keys; });
    std::ranges::sort(shown, [](const auto& a, const auto& b) { return a.name < b.name; });
    return shown;
}

std::optional<std::string> primary_fingerprint(const MemberKeys& member) {
    if (!member.keys || member.keys->empty() || member.keys->front().empty())
        return std::nullopt;
    return fingerprint(member.keys->front());
}

std::optional<std::uint64_t> key_count(const MemberKeys& member) {
    if (!member.keys)
        return std::nullopt;
    return std::ranges::count_if(*member.keys, [](const Bytes& key) { return !key.empty(); });
}

// Installs, uses or removes a key. Lists the keys if `command` is null.
struct KeyOperation final : Command {
    explicit KeyOperation(const KeyCommand* operation = nullptr) : command(operation) {}
    const KeyCommand* command;
    std::string key;

    void declare(FlagSet& flags) override {
        if (command != nullptr)
            flags.argument("KEY", key, "the key in base64; - reads standard input").required();
    }

    void warn_of_absent(const Context& context, std::span<const Bytes> names) const {
        warn_of_lockout(context, names,
                        command == &commands::install_key ? "once this key is in use"
                        : command == &commands::use_key   ? "unless it already has this key"
                                                          : "if this is its primary key");
    }

    ExitStatus run(const Context& context) override {
        constexpr std::size_t max_input = 256;
        Result<std::string> text = key == "-" ? context.terminal().in(max_input) : key;
        if (!text)
            return context.fail(text.error());
        *text = format::trim(format::decode_saved_text(*text));
        Result<Client> client = context.connect();
        if (!client)
            return context.fail(client.error());
        if (command != nullptr) {
            const Result<api::MembersReply> list = client->members();
            if (!list)
                return context.fail(list.error());
            warn_of_absent(context,
                           absent_members(member_keys(*list, {}, {}), /*with_failed=*/true));
        }
        const Result<KeyOutcome> outcome = request_keys(*client, command, *text);
        if (!outcome)
            return context.fail(outcome.error());
        const auto& [error, reply] = *outcome;
        if (command != nullptr)
            warn_of_absent(context, reply.gone);  // only the reply names the reaped members
        else
            context.terminal().protect_output();
        const ExitStatus status =
            context.print(context.json() ? keys_json(reply) : keys_text(reply));
        if (status != ExitStatus::Done || !error)
            return status;
        context.warn(error->text);
        return reply.errors == 0 ? ExitStatus::NotReached : ExitStatus::Error;
    }
};

struct KeyStatus final : ClientCommand {
    ExitStatus run_with(const Context& context, Client& client) override {
        if (const Result<bool> enrolled = is_enrolled(client); enrolled && *enrolled)
            return show_host_keys(context, client);
        const Result<std::vector<MemberKeys>> members = request_member_keys(client, {});
        if (!members)
            return context.fail(members.error());
        return context.print(context.json() ? key_status_json(*members) : key_status_text(*members),
                             keys_agree(*members) == true ? ExitStatus::Done : ExitStatus::No);
    }
};

}  // namespace

std::string keys_text(const api::KeysReply& reply) {
    const std::string of_all = " of " + std::to_string(reply.members);
    std::string text = fmt::format("succeeded on {}{} members\n", success_count(reply), of_all);
    if (reply.keys) {
        std::optional<api::CountMap> primaries = reply.primary_keys;  // Serf does not report them
        std::vector<Row> rows{primaries ? Row{"KEY", "INSTALLED", "PRIMARY"}
                                        : Row{"KEY", "INSTALLED"}};
        for (const auto& [key, count] : *reply.keys) {
            rows.push_back({printable(key), std::to_string(count) + of_all});
            if (primaries)
                rows.back().push_back(std::to_string((*primaries)[key]));
        }
        text = render_table(rows);
    }
    for (const auto& [name, message] : reply.messages)
        text += printable(name) + ": " + printable(message) + "\n";
    if (reply.silent && !reply.silent->empty())
        text += "no response from " + name_list(*reply.silent) + "\n";
    return text;
}

std::string keys_json(const api::KeysReply& reply) {
    return api::json_object([&](format::JsonEncoder& json) {
        json.uint_field("ok", success_count(reply));
        json.uint_field("total", reply.members);
        api::json_field(json, "keys", reply.keys);
        api::json_field(json, "primary_keys", reply.primary_keys);
        // Serf puts errors and other messages into one map. If no member failed, none is an error.
        api::json_field(json, "errors", reply.errors > 0 ? reply.messages : format::TextMap());
        api::json_field(json, "messages", reply.messages);
        api::json_field(json, "silent", reply.silent);
    });
}

std::optional<bool> keys_agree(std::span<const MemberKeys> members) {
    std::optional<std::string> common;
    for (const MemberKeys& member : members) {
        if (!member.is_required())
            continue;
        const std::optional<std::string> primary = primary_fingerprint(member);
        if (!primary && member.keys && !member.keys->empty())
            return std::nullopt;
        if (!primary || (common && common != primary))
            return false;
        common = primary;
    }
    return common.has_value();
}

std::string key_status_text(std::span<const MemberKeys> members) {
    std::vector<Row> rows{{"NAME", "STATUS", "PRIMARY", "KEYS", "NOTE"}};
    for (const MemberKeys& member : key_status_members(members)) {
        Row& row = rows.emplace_back(Row{printable(member.name), printable(member.status.text),
                                         primary_fingerprint(member).value_or("-"),
                                         member.keys ? std::to_string(*key_count(member)) : "-"});
        if (!member.error.empty()) {
            row.push_back(printable(member.error));
        } else if (!member.keys) {
            row.emplace_back(member.status == api::MemberStatus::Alive ? "no response"
                                                                       : "not queried");
        }
    }
    const std::string notice = unencrypted_notice(members);
    return render_table(rows) + (notice.empty() ? "" : notice + "\n");
}

std::string key_status_json(std::span<const MemberKeys> members) {
    return api::json_object([&](format::JsonEncoder& json) {
        api::json_field(json, "agree", keys_agree(members));
        json.key("members");
        json.begin_list(0);
        for (const MemberKeys& member : key_status_members(members)) {
            json.begin_map(0);
            json.text_field("name", member.name);
            json.text_field("status", member.status.text);
            api::json_field(json, "primary", primary_fingerprint(member));
            api::json_field(json, "keys", key_count(member));
            json.boolean_field("asked", member.status == api::MemberStatus::Alive);
            json.boolean_field("answered", member.keys || !member.error.empty());
            json.end_map();
        }
        json.end_list();
    });
}

void add_key_commands(CommandTable& table) {
    constexpr std::string_view exit_codes =
        "Only live members take part. Exits with code 1 if a member reports an error, or else with "
        "code 3 if a live member does not respond.\n\n"
        R"(JSON: {"ok":3, "total":4, "keys":null, "errors": {"n4":"..."}, "silent":[], ...})";
    constexpr std::string_view like_install =
        "The exit codes and the JSON are those of `muster keys install`.";
    table.add<KeyStatus>({"keys", Topic::Agent, "Manage the cluster's encryption keys",
                          "keys status\nkeys rotate",
                          "Without a subcommand, this is `muster keys status`. Pass a key as - to "
                          "keep it out of process listings. An agent with an identity allows only "
                          "`keys status` and `keys rotate`."});
    table.add<KeyOperation>(
        {"keys list", Topic::Agent, "List the keys and how many members have each", "keys list",
         "Prints the keys themselves, and how many members encrypt with each. Only live members "
         "are asked. The exit codes are those of `muster keys install`.\n\n"
         R"(JSON: {"ok":3, "total":3, "keys": {"...":3}, "primary_keys": {"...":3}, ...})"});
    table.add<KeyStatus>(
        {"keys status", Topic::Agent, "Show each member's primary key by fingerprint",
         "keys status",
         "Exits with code 4 unless all members that have not left report the same primary "
         "key. A fingerprint is the first 8 hexadecimal digits of the key's SHA-256.\n\n"
         R"(JSON: {"agree":true, "members":[{"name":"n1", "status":"alive", )"
         R"("primary":"1a2b3c4d", "keys":1, "asked":true, "answered":true}]})"});
    add_rotate_command(table);
    table.add<KeyOperation, &commands::install_key>({"keys install", Topic::Agent,
                                                     "Add a key to every live member's keyring",
                                                     "keys install -", exit_codes});
    table.add<KeyOperation, &commands::use_key>(
        {"keys use", Topic::Agent, "Make every live member encrypt with an installed key",
         "keys use -", like_install});
    table.add<KeyOperation, &commands::remove_key>({"keys remove", Topic::Agent,
                                                    "Remove a key from every live member's keyring",
                                                    "keys remove -", like_install});
    add_keygen_command(table);
}

}  // namespace muster::cli
