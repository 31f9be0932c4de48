#include "daemon/config/check_tables.h"

#include <algorithm>

#include "agent/features/services/http_check.h"
#include "agent/platform/net/host_port.h"
#include "daemon/config/table_reader.h"
#include "swim/base/ascii.h"

namespace muster {

namespace {

using services::CheckKind;
using services::CheckSpec;

// Parses the check in `table`, which is `provide` or one of its nested tables.
class CheckTableReader : public TableReader {
public:
    CheckTableReader(const ConfigTable& table, const ConfigTable& provide)
        : TableReader(table, "provide", provide), is_nested_(&table != &provide) {
        if (!table.checks.empty())
            spec_.kind = CheckKind::None;
    }

    // Appends the check to `checks`, unless there is none or it has errors.
    void add_to(std::vector<CheckSpec>& checks, std::uint16_t instance_port,
                const std::vector<std::uint16_t>& untested_ports) {
        read_kind_and_timing();
        if (!has_errors())
            reject_unused_keys();
        if (has_errors() || spec_.kind == CheckKind::None)
            return;
        read_target();
        spec_.is_half_open =
            find("check") == nullptr &&
            std::ranges::contains(untested_ports, spec_.port != 0 ? spec_.port : instance_port);
        read_request();
        read_tls();
        read_command();
        read_id(checks);
        const auto is_attached = [](const CheckSpec& each) {
            return each.kind == CheckKind::Attached;
        };
        if (is_attached(spec_) && std::ranges::any_of(checks, is_attached))
            fail("check", R"(an instance can have only one "attached" check)");
        if (checks.size() == services::max_checks) {
            fail("check", "an instance can have at most " + std::to_string(services::max_checks) +
                              " checks");
        }
        if (!has_errors())
            checks.push_back(spec_);
    }

private:
    // Returns true if the key is set.
    bool read_text(std::string_view key, std::string& target) const {
        const Values* const values = find(key);
        if (values != nullptr)
            target = values->front();
        return values != nullptr;
    }

    void read_kind_and_timing() {
        using enum CheckKind;
        read_choice("check", spec_.kind,
                    {{"tcp", Tcp},
                     {"http", Http},
                     {"https", Http},
                     {"command", Command},
                     {"ttl", Ttl},
                     {"attached", Attached},
                     {"none", None}});
        std::string kind;
        spec_.tls = read_text("check", kind) && format::keyword(kind) == "https";
        read_duration("interval", spec_.interval, services::min_interval, services::max_interval);
        read_duration("timeout", spec_.timeout, services::min_timeout, services::max_interval);
        read_duration("ttl", spec_.ttl, services::min_interval, services::max_interval);
        read_number("rise", spec_.rise, 1, services::max_streak);
        read_number("fall", spec_.fall, 1, services::max_streak);
        if (spec_.kind == Ttl && find("ttl") == nullptr)
            fail("ttl", R"(is required with check = "ttl" (for example, ttl = "30s"))");
    }

    void reject_unused_keys() {
        const CheckKind kind = spec_.kind;
        const std::string actual =
            kind == CheckKind::None && find("check") == nullptr
                ? " (move it into a [[provide.checks]] table)"
                : std::string(", but the check is \"") + spec_.kind_name() + "\"";
        const auto allow = [&](std::initializer_list<const char*> keys, bool is_used,
                               const char* kinds) {
            for (const char* const key : keys)
                if (!is_used && find(key) != nullptr)
                    fail(key, "applies only to check = " + (kinds + actual));
        };
        allow({"path", "method", "headers", "follow_redirects"}, kind == CheckKind::Http,
              R"("http" or "https")");
        allow({"ca_file", "tls_verify", "tls_server_name"}, spec_.tls, R"("https")");
        allow({"run", "environment"}, kind == CheckKind::Command, R"("command")");
        allow({"ttl"}, kind == CheckKind::Ttl, R"("ttl")");
        allow({"check_address", "check_port", "interval", "timeout", "rise", "fall"},
              is_polled(kind), R"("tcp", "http", "https" or "command")");
    }

    void read_target() {
        read_number("check_port", spec_.port, 1, 65535);
        if (!read_text("check_address", spec_.host))
            return;
        const Result<net::HostPort> parsed = net::parse_host_port(spec_.host, 0);
        if (!parsed || parsed->endpoint.port() != 0) {
            return fail("check_address",
                        "must be an IP address or a host name (the port goes in check_port)");
        }
        spec_.host = parsed->name.empty() ? parsed->endpoint.ip_text() : parsed->name;
    }

    void read_request() {
        if (read_text("path", spec_.path) && !services::is_http_path(spec_.path)) {
            fail("path", "must start with '/' and have at most " +
                             std::to_string(services::max_path_size) +
                             " printable ASCII characters without spaces (write a space as %20)");
        }
        read_text("method", spec_.method);
        spec_.method = ascii::uppercase(spec_.method);
        if (!services::is_http_method(spec_.method)) {
            fail("method", "must be a method such as GET, HEAD or POST, got '" +
                               format::printable(spec_.method) + "'");
        }
        read_choice("follow_redirects", spec_.follows_redirects,
                    {{"true", true}, {"false", false}});
        const auto headers = pairs("headers", R"({ Host = "example.com" })");
        spec_.headers.assign_range(headers);
        if (auto result = services::validate_headers(spec_.headers); !result)
            fail("headers", result.error().text);
    }

    void read_tls() {
        read_choice("tls_verify", spec_.tls_verify, {{"true", true}, {"false", false}});
        if (read_text("tls_server_name", spec_.server_name) &&
            !net::is_host_name(spec_.server_name)) {
            fail("tls_server_name",
                 "must be a host name, got '" + format::printable(spec_.server_name) + "'");
        }
        if (!read_text("ca_file", spec_.ca_file))
            return;
        if (!spec_.ca_file.starts_with('/') || has_nul(spec_.ca_file)) {
            fail("ca_file",
                 "must be an absolute path, got '" + format::printable(spec_.ca_file) + "'");
        } else if (!spec_.tls_verify) {
            fail("ca_file", "has no effect with tls_verify = false (remove one of them)");
        }
    }

    void read_command() {
        if (spec_.kind != CheckKind::Command)
            return;
        if (const Values* const run = find("run"))
            spec_.arguments = *run;
        if (spec_.arguments.empty() || spec_.arguments.front().empty())
            fail("run", R"(a command is required (run = ["PROGRAM", "ARGUMENT"]))");
        if (std::ranges::any_of(spec_.arguments, has_nul))
            fail("run", "the command contains a NUL byte");
        spec_.environment = read_environment();
    }

    void read_id(const std::vector<CheckSpec>& others) {
        const auto is_taken = [&] {
            return std::ranges::contains(others, spec_.id, &CheckSpec::id);
        };
        if (!is_nested_ || !read_text("id", spec_.id)) {
            spec_.id = spec_.kind_name();
            for (int number = 2; is_taken(); ++number)
                spec_.id = spec_.kind_name() + ("-" + std::to_string(number));
        } else if (auto result = cluster::validate_service_name(spec_.id, "check ID"); !result) {
            fail("id", result.error().text);
        } else if (is_taken()) {
            fail("id", "another check of this instance has the ID '" + spec_.id + "'");
        }
    }

    const bool is_nested_;
    CheckSpec spec_;
};

}  // namespace

std::vector<Option> with_check_options(const char* section, std::vector<Option> options) {
    using enum ValueKind;
    const std::vector<Option> added{
        {section,
         "check",
         {Text},
         "`tcp` connects to the instance. `http` and `https` (which runs curl) expect a 2xx "
         "status. `command` expects exit code 0. `ttl` expects regular calls of `muster service "
         "pass`. `attached` passes while `muster service run` is attached. `none` always passes. "
         "Default: `tcp`, or `none` for an instance that has `[[provide.checks]]` tables. On "
         "one of the `untested_ports`, the default check does not complete its connection."},
        {section,
         "check_address",
         {Text},
         "The IP address or host name to check. Defaults to the instance's."},
        {section, "check_port", {Number}, "The port to check. Defaults to the instance's."},
        {section,
         "path",
         {Text},
         "For `http` and `https`, the path to request: at most 1024 printable ASCII characters "
         "without spaces. "
         "Default: `/`."},
        {section, "method", {Text}, "The request's method. Default: `GET`."},
        {section,
         "headers",
         {.kind = Pairs, .keeps_commas = true, .is_secret = true},
         "A table of request headers, such as `Host`, of at most 8 KiB. `muster config` hides "
         "their values."},
        {section,
         "follow_redirects",
         {Switch},
         "Whether to follow up to 5 redirects to the same scheme, host and port. Default: "
         "`false`."},
        {section,
         "ca_file",
         {Text},
         "For `https`, the absolute path of the PEM certificates to trust instead of the "
         "system's."},
        {section,
         "tls_verify",
         {Switch},
         "For `https`, whether to verify the certificate. Default: `true`."},
        {section,
         "tls_server_name",
         {Text},
         "For `https`, the name to request and verify. Defaults to that in `Host`, or else the "
         "check's address."},
        {section,
         "run",
         {ValueKind::Command},
         "Required for `command`: the program and its arguments, as a list. No shell is used."},
        {section,
         "environment",
         {.kind = Pairs, .keeps_commas = true, .is_secret = true},
         "For `command`, a table of extra environment variables. `muster config` hides their "
         "values."},
        {section,
         "interval",
         {Time},
         "For `tcp`, `http`, `https` and `command`, the time between checks, from 200ms to 24h. "
         "Default: "
         "`2s`."},
        {section,
         "timeout",
         {Time},
         "For the same checks, the time after which a run fails, from 10ms to 24h. Default: `1s`."},
        {section,
         "rise",
         {Number},
         "For the same checks, the passes in a row that the instance needs to come up again. From "
         "1 to 100. Default: `2`."},
        {section,
         "fall",
         {Number},
         "For the same checks, the failures in a row that take the instance down. From 1 to 100. "
         "Default: `2`."},
        {section,
         "ttl",
         {Time},
         "Required for `ttl`: how long a pass is valid, from 200ms to 24h."},
    };
    options.append_range(added);
    return options;
}

const std::vector<Option>& nested_check_options() {
    static const std::vector<Option> options = with_check_options(
        "provide.checks", {{"provide.checks", "id", {ValueKind::Text}, "Names the check."}});
    return options;
}

std::optional<std::vector<CheckSpec>> parse_checks(const ConfigTable& provide, std::uint16_t port,
                                                   const std::vector<std::uint16_t>& untested_ports,
                                                   std::vector<std::string>& errors) {
    const std::size_t errors_before = errors.size();
    std::vector<CheckSpec> checks;
    const auto add = [&](const ConfigTable& table) {
        CheckTableReader reader(table, provide);
        reader.add_to(checks, port, untested_ports);
        reader.append_errors(errors);
    };
    add(provide);
    std::ranges::for_each(provide.checks, add);
    return errors.size() == errors_before ? std::optional(std::move(checks)) : std::nullopt;
}

}  // namespace muster
