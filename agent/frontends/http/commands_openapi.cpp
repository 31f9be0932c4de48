// The document nests more deeply than format::JsonEncoder allows. All of its names are literals
// that need no escaping, so it is assembled as text.
#include "agent/frontends/http/commands_openapi.h"

#include <algorithm>
#include <utility>

#include "agent/frontends/api/protocol/leader.h"
#include "agent/frontends/api/protocol/local_services.h"
#include "agent/frontends/http/query_records.h"

namespace muster::http {

namespace {

std::string duration_schema(bool is_nullable) {
    return std::string(R"("oneOf":[{"type":"integer","format":"int64")") +
           (is_nullable ? R"(,"nullable":true)" : "") +
           R"(},{"type":"string"}],"description":"Nanoseconds, or in a request also text such as 10m")";
}

using SchemaFields = std::vector<api::FieldType::Member>;

void add_json_object(std::string& entries, std::string_view key, const std::string& content) {
    entries.append(entries.empty() ? "\"" : ",\"").append(key).append("\":{");
    entries.append(content).append("}");
}

std::string record_schema(const SchemaFields& fields, std::string properties = {});

// Returns a schema without its braces, as the other functions here do.
std::string value_schema(const api::FieldType& type, unsigned options) {
    using Kind = api::FieldType::Kind;
    switch (type.kind) {
        case Kind::Text:
            return R"("type":"string")";
        case Kind::Boolean:
            return R"("type":"boolean")";
        case Kind::Unsigned:
            return (options & api::Field::Decimal) != 0
                       ? R"("type":"string","pattern":"^[0-9]+$")"
                       : R"("type":"integer","format":"int64","minimum":0)";
        case Kind::Signed:
            return R"("type":"integer","format":"int64")";
        case Kind::Number:
            return R"("type":"number")";
        case Kind::Nanoseconds:
            return duration_schema(/*is_nullable=*/false);
        case Kind::Nullable:
            if (type.element().kind == Kind::Nanoseconds)
                return duration_schema(/*is_nullable=*/true);
            return value_schema(type.element(), options) + R"(,"nullable":true)";
        case Kind::List:
            return R"("type":"array","items":{)" + value_schema(type.element(), options) + "}";
        case Kind::Map:
            return R"("type":"object","additionalProperties":{)" +
                   value_schema(type.element(), options) + "}";
        case Kind::Record:
            return record_schema(type.members());
        case Kind::Opaque:
            break;
    }
    return R"("type":"object","additionalProperties":true,"description":"See api.md")";
}

std::string record_schema(const SchemaFields& fields, std::string properties) {
    for (const api::FieldType::Member& field : fields) {
        const api::FieldType type = field.type();
        std::string schema = value_schema(type, field.options);
        if (type.kind != api::FieldType::Kind::Nullable &&
            (field.options & (api::Field::NullIfEmpty | api::Field::Payload)) != 0) {
            schema += R"(,"nullable":true)";
        }
        add_json_object(properties, field.key, schema);
        if (has_base64_form(field))
            add_json_object(properties, std::string(field.key) + "Base64", schema);
    }
    return R"("type":"object","properties":{)" + properties + "}";
}

std::string reply_schema(const api::FieldType& type) {
    if (type.kind != api::FieldType::Kind::Record)
        return value_schema(type, 0);
    const SchemaFields fields = type.members();
    std::string common =
        R"("Seq":{"type":"integer"},"Error":{"type":"string"},"Code":{"type":"string"})";
    // command_response() can add a warning about the request. Some tables already have that key.
    const auto is_warning = [](const auto& field) { return field.key == "Warning"; };
    if (std::ranges::none_of(fields, is_warning))
        add_json_object(common, "Warning", R"("type":"string")");
    return record_schema(fields, std::move(common));
}

std::string json_content(const std::string& schema) {
    return R"("content":{"application/json":{"schema":{)" + schema + "}}}";
}

const char* permission_text(const api::CommandInfo& command) {
    // Their handlers check the permission, because it depends on the instance.
    if (&command == &api::commands::service_report || &command == &api::commands::service_drain)
        return "change, a user in app_users, or the instance's user";
    const api::Permission permission = command.permission;
    if (permission == api::Permission::Read)
        return "all";
    if (permission == api::Permission::App)
        return "change, or a user in app_users";
    if (permission == api::Permission::WriteKeys)
        return "change, or a user in app_users for a key within app_prefixes";
    return permission == api::Permission::TakeLocks ? "change, or a lock user" : "change";
}

// The field tables have no place for these rules. An integer Expiry is easily taken for a duration.
const char* request_rules(const api::CommandInfo& command) {
    if (needs_holder_id(command)) {
        return R"(,"required":["Name","ID"],"description":)"
               R"("ID is a random number other than 0, and identifies the holder.")";
    }
    if (&command != &api::commands::leader_once)
        return "";
    return R"(,"required":["Key","Expiry"],"description":)"
           R"("Expiry is required. It is in seconds since 1970, and must not be in the past )"
           R"(or after the year 9999.")";
}

std::string post_operation(const api::CommandSpec& command) {
    const std::string name(command.info->name);
    const std::string request =
        json_content(record_schema(body_fields(command)) + request_rules(*command.info) +
                     R"(,"additionalProperties":false)");
    const std::string reply = json_content(R"("$ref":"#/components/schemas/)" + name + "-reply\"");
    return R"("post":{"operationId":")" + name + R"(","description":"Permission: )" +
           permission_text(*command.info) + R"(","requestBody":{)" + request +
           R"(},"responses":{"200":{"description":"Success",)" + reply +
           R"(},"default":{"description":)"
           R"("Failure; see Error, or State for a lock, or Verdict for a token",)" +
           reply + "}}}";
}

}  // namespace

std::string commands_openapi(const CommandSpecs& specs) {
    const std::string prefix = std::string(commands_path) + "/";
    std::string paths;
    std::string schemas;
    for (const api::CommandSpec& command : specs) {
        if (command.info->is(api::CommandInfo::PerConnection))
            continue;
        const std::string name(command.info->name);
        add_json_object(paths, prefix + name, post_operation(command));
        const bool is_query = command.info == &api::commands::query;
        add_json_object(
            schemas, name + "-reply",
            reply_schema(is_query ? api::type_of<QueryRecordsReply>() : command.reply()));
    }
    return R"({"openapi":"3.0.3","info":{"title":"muster commands","version":"1","description":)"
           R"("Served on the Unix sockets. api.md in the manual has the rules of the commands."},)"
           R"("paths":{)" +
           paths + R"(},"components":{"schemas":{)" + schemas + "}}}\n";
}

}  // namespace muster::http
