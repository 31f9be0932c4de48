// The declaration of one instance and its health checks, from a [[provide]] table or a
// registration. docs/muster.toml.5 describes each key.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "agent/features/services/description.h"
#include "agent/features/services/instance.h"
#include "agent/features/services/target_limit.h"
#include "swim/base/time.h"

namespace muster::services {

// None stands for an instance without checks. No CheckSpec has it.
enum class CheckKind : std::uint8_t { Tcp, Http, Command, Ttl, Attached, None };

// Returns the value of the key `check`, such as "tcp".
const char* to_string(CheckKind kind);

// Returns true if the agent runs this kind of check at intervals.
constexpr bool is_polled(CheckKind kind) {
    return kind == CheckKind::Tcp || kind == CheckKind::Http || kind == CheckKind::Command;
}

// Names and values. The values may be secrets.
using HttpHeaders = std::vector<std::pair<std::string, std::string>>;

struct CheckSpec {
    std::string id = {};    // distinct within the instance
    std::string name = {};  // `name` and `notes` are only shown
    std::string notes = {};
    CheckKind kind = CheckKind::Tcp;

    std::string host = {};   // an IP address or a name; empty selects the instance's address
    std::uint16_t port = 0;  // 0 selects the instance's port
    std::optional<TargetLimit> limit = {};  // applies to each run, after `host` is resolved

    // For Tcp: resets the handshake before its last step, so the server accepts no connection.
    bool is_half_open = false;

    // For Http. http_check.h has the functions that validate these.
    std::string path = "/";
    std::string method = "GET";
    HttpHeaders headers = {};
    bool follows_redirects = false;  // only those to the same server
    bool tls = false;
    bool tls_verify = true;
    std::string ca_file = {};      // empty selects the system's certificates
    std::string server_name = {};  // empty selects the name in the Host header

    // For Command. The values of the environment may be secrets.
    std::vector<std::string> arguments = {};
    std::map<std::string, std::string> environment = {};

    Duration interval = std::chrono::seconds(2);
    Duration timeout = std::chrono::seconds(1);
    unsigned rise = 2;  // passes in a row that make a failing check pass
    unsigned fall = 2;  // failures in a row that make a passing check fail
    Duration ttl = {};
    bool starts_passing = false;  // until the first result, or for one `ttl`

    const char* kind_name() const { return tls ? "https" : to_string(kind); }
    bool needs_process() const { return tls || kind == CheckKind::Command; }
    bool operator==(const CheckSpec&) const = default;
};

// Replaces the values of the check's environment and headers in `text`, and each word of a header's
// value. It leaves the value of Host, and anything below 4 bytes.
Bytes hide_secrets(const CheckSpec& spec, BytesView text);

struct Spec {
    InstanceName name = {};
    std::uint16_t port = 0;  // 0 if the instance has none
    // Its port is 0. Unspecified selects the advertised address. For a host name in the
    // description, it starts as unresolved_address().
    Endpoint address = {};
    std::uint32_t weight = 1;
    Description description = {};
    std::vector<CheckSpec> checks = {};     // all must pass; at most one is Attached
    std::optional<std::uint32_t> uid = {};  // a user who may also report, attach or drain
    bool registered = false;                // by a client, so a reload does not affect it

    // These have placeholders for a missing port or address (host_address.h).
    ServiceTag tag(bool up) const;
    Offer offer(bool up) const;
    bool operator==(const Spec&) const = default;
};

// Limits for the configuration.
inline constexpr Duration min_interval = std::chrono::milliseconds(200);  // also for `ttl`
inline constexpr Duration max_interval = std::chrono::hours(24);  // also for `ttl` and `timeout`
inline constexpr Duration min_timeout = std::chrono::milliseconds(10);
inline constexpr unsigned max_streak = 100;  // for `rise` and `fall`
inline constexpr std::size_t max_path_size = 1024;
inline constexpr std::size_t max_checks = 8;           // of one instance
inline constexpr std::size_t max_headers_size = 8192;  // the names and values of one check

}  // namespace muster::services
