#include "daemon/config/provide_tables.h"

#include <algorithm>
#include <optional>

#include "agent/election/gossip_hints.h"
#include "agent/services/announcer.h"
#include "agent/services/http_check.h"
#include "daemon/config/table_reader.h"

namespace muster {

namespace {

using services::CheckKind;

// Parses one [[provide]] table.
class ProvideTableReader : public TableReader {
public:
    ProvideTableReader(const ConfigTable& table, const Environment& environment)
        : TableReader(table, "provide"), environment_(environment) {}

    // Returns the instance, or nullopt if the table has errors. append_errors() returns them.
    std::optional<services::Spec> read() {
        read_instance();
        read_check();
        if (!has_errors())
            reject_unused_keys();
        if (!has_errors()) {
            read_path();
            read_command();
            read_user();
        }
        return has_errors() ? std::nullopt : std::optional(spec_);
    }

private:
    void read_instance() {
        if (const Values* const name = find("name"))
            spec_.name.service = name->front();
        if (find("name") == nullptr)
            fail("name", "is required");
        else if (auto result = cluster::validate_service_name(spec_.name.service); !result)
            fail("name", result.error().text);
        if (const Values* const id = find("id")) {
            spec_.name.id = id->front();
            if (auto result = cluster::validate_service_name(spec_.name.id, "instance ID"); !result)
                fail("id", result.error().text);
        }
        if (find("port") == nullptr)
            fail("port", "is required");
        read_number("port", spec_.port, 1, 65535);
        read_number("weight", spec_.weight, 0, cluster::max_service_weight);
        if (const Values* const address = find("address")) {
            const std::optional<Endpoint> parsed = cluster::parse_service_address(address->front());
            if (!parsed) {
                fail("address",
                     "must be an IP address that clients can connect to, without a "
                     "port, got '" +
                         address->front() + "'");
            }
            spec_.address = parsed.value_or(Endpoint());
        }
    }

    void read_check() {
        using enum CheckKind;
        read_choice("check", spec_.check,
                    {{"tcp", Tcp},
                     {"http", Http},
                     {"command", Command},
                     {"ttl", Ttl},
                     {"attached", Attached},
                     {"none", None}});
        read_duration("interval", spec_.interval, services::min_interval, services::max_interval);
        read_duration("timeout", spec_.timeout, services::min_timeout, services::max_interval);
        read_duration("ttl", spec_.ttl, services::min_interval, services::max_interval);
        read_number("rise", spec_.rise, 1, services::max_streak);
        read_number("fall", spec_.fall, 1, services::max_streak);
        if (spec_.check == Ttl && find("ttl") == nullptr)
            fail("ttl", R"(is required with check = "ttl" (for example, ttl = "30s"))");
    }

    void reject_unused_keys() {
        const CheckKind kind = spec_.check;
        const auto allow = [&](const char* key, bool is_used, const char* kinds) {
            if (!is_used && find(key) != nullptr) {
                fail(key, std::string("applies only to check = ") + kinds +
                              ", but the check is \"" + to_string(kind) + "\"");
            }
        };
        allow("path", kind == CheckKind::Http, R"("http")");
        allow("run", kind == CheckKind::Command, R"("command")");
        allow("ttl", kind == CheckKind::Ttl, R"("ttl")");
        allow("user", kind == CheckKind::Ttl || kind == CheckKind::Attached,
              R"("ttl" or "attached")");
        for (const char* const key : {"interval", "timeout", "rise", "fall"})
            allow(key, is_polled(kind), R"("tcp", "http" or "command")");
    }

    void read_path() {
        if (const Values* const path = find("path"))
            spec_.path = path->front();
        if (!services::is_http_path(spec_.path)) {
            fail("path", "must start with '/' and have at most " +
                             std::to_string(services::max_path_size) +
                             " printable ASCII characters without spaces (write a space as %20)");
        }
    }

    void read_command() {
        if (spec_.check != CheckKind::Command)
            return;
        if (const Values* const run = find("run"))
            spec_.arguments = *run;
        if (spec_.arguments.empty() || spec_.arguments.front().empty())
            fail("run", R"(a command is required (run = ["PROGRAM", "ARGUMENT"]))");
        if (std::any_of(spec_.arguments.begin(), spec_.arguments.end(), has_nul))
            fail("run", "the command contains a NUL byte");
    }

    void read_user() {
        const Values* const user = find("user");
        if (user == nullptr)
            return;
        const std::string& name = user->front();
        if (!name.empty() && name.find_first_not_of("0123456789") == std::string::npos)
            return read_number("user", spec_.uid.emplace(), 0, UINT32_MAX - 1);
        if (environment_.find_user && !has_nul(name))
            spec_.uid = environment_.find_user(name);
        if (!spec_.uid)
            fail("user", "this host has no user named '" + name + "'");
    }

    const Environment& environment_;
    services::Spec spec_;
};

}  // namespace

const std::vector<Option>& provide_options() {
    using enum ValueKind;
    static const std::vector<Option> options{
        {"provide",
         "name",
         {Text},
         "Required. The service's name: 1 to 32 lower-case letters, digits or hyphens, with no "
         "hyphen at either end."},
        {"provide",
         "id",
         {Text},
         "Distinguishes several instances of one service on this host. It has the same form as a "
         "name."},
        {"provide", "port", {Number}, "Required. From 1 to 65535."},
        {"provide",
         "address",
         {Text},
         "The instance's IP address. Defaults to the advertised address."},
        {"provide",
         "weight",
         {Number},
         "The instance's share of the traffic; 0 gets none. From 0 to 100. Default: `1`."},
        {"provide",
         "check",
         {Text},
         "`tcp` connects to the instance. `http` expects a 2xx status. `command` expects exit code "
         "0. `ttl` expects regular calls of `muster service pass`. `attached` passes while `muster "
         "service run` is attached. `none` always passes. Default: `tcp`."},
        {"provide",
         "path",
         {Text},
         "For `http`, the path to request: at most 1024 printable ASCII characters without spaces. "
         "Default: `/`."},
        {"provide",
         "run",
         {ValueKind::Command},
         "Required for `command`: the program and its arguments, as a list. No shell is used."},
        {"provide",
         "interval",
         {Time},
         "For `tcp`, `http` and `command`, the time between checks, from 200ms to 24h. Default: "
         "`2s`."},
        {"provide",
         "timeout",
         {Time},
         "For the same checks, the time after which a run fails, from 10ms to 24h. Default: `1s`."},
        {"provide",
         "rise",
         {Number},
         "For the same checks, the passes in a row that bring the instance up again. From 1 to "
         "100. Default: `2`."},
        {"provide",
         "fall",
         {Number},
         "For the same checks, the failures in a row that take the instance down. From 1 to 100. "
         "Default: `2`."},
        {"provide",
         "ttl",
         {Time},
         "Required for `ttl`: how long a pass is valid, from 200ms to 24h."},
        {"provide",
         "user",
         {Text},
         "For `ttl` and `attached`, a user who may report or attach for this instance, besides "
         "root and the agent's user. It is a string with a name or a numeric ID."},
    };
    return options;
}

std::vector<services::Spec> parse_provide_tables(const std::vector<ConfigTable>& tables,
                                                 const Settings& settings,
                                                 const Environment& environment,
                                                 std::vector<std::string>& errors) {
    const cluster::Tags& tags = settings.agent.node.tags;
    const Bytes muster_tag = election::longest_candidate_tag(settings.election().candidate);
    // If the tags alone do not fit, validate_settings() reports that.
    const bool tags_fit = services::check_room(tags, {}, muster_tag).has_value();
    std::vector<services::Spec> specs;
    std::vector<const ConfigTable*> accepted;
    for (const ConfigTable& table : tables) {
        ProvideTableReader reader(table, environment);
        if (const std::optional<services::Spec> spec = reader.read()) {
            const auto other = std::find_if(specs.begin(), specs.end(), [&](const auto& each) {
                return each.name == spec->name;
            });
            std::vector<services::ServiceTag> instances = services::initial_tags(specs);
            instances.push_back(spec->tag(/*up=*/false));
            const Result<void> result = services::check_room(tags, instances, muster_tag);
            if (other != specs.end()) {
                const ConfigTable& first =
                    *accepted[static_cast<std::size_t>(other - specs.begin())];
                reader.fail("name", "duplicate instance (first declared at " +
                                        first.origin.relative_to(table.origin) +
                                        "; give each a different id)");
            } else if (result) {
                specs.push_back(*spec);
                accepted.push_back(&table);
            } else if (tags_fit) {
                reader.fail("name", result.error().text);
            }
        }
        reader.append_errors(errors);
    }
    return specs;
}

}  // namespace muster
