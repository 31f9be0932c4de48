// The declaration of one instance and its health check, from a [[provide]] table.
// docs/muster.toml.5 describes each key.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/services/instance.h"
#include "swim/base/time.h"

namespace muster::services {

enum class CheckKind : std::uint8_t { Tcp, Http, Command, Ttl, Attached, None };

// Returns the value of the key `check`, such as "tcp".
const char* to_string(CheckKind kind);

// Returns true if the agent runs this kind of check at intervals.
constexpr bool is_polled(CheckKind kind) {
    return kind == CheckKind::Tcp || kind == CheckKind::Http || kind == CheckKind::Command;
}

struct Spec {
    InstanceName name = {};
    std::uint16_t port = 0;
    Endpoint address = {};  // its port is 0; unspecified selects the advertised address
    std::uint32_t weight = 1;

    CheckKind check = CheckKind::Tcp;
    std::string path = "/";                   // for Http
    std::vector<std::string> arguments = {};  // for Command
    Duration interval = std::chrono::seconds(2);
    Duration timeout = std::chrono::seconds(1);
    unsigned rise = 2;  // passes in a row that make a failing check pass
    unsigned fall = 2;  // failures in a row that make a passing check fail
    Duration ttl = {};
    std::optional<std::uint32_t> uid = {};  // a user who may also report or attach

    ServiceTag tag(bool up) const { return {name, port, up, weight, address}; }
    bool operator==(const Spec&) const = default;
};

// Returns the instances as they are announced before their first result.
std::vector<ServiceTag> initial_tags(const std::vector<Spec>& specs);

// Limits for the configuration.
inline constexpr Duration min_interval = std::chrono::milliseconds(200);  // also for `ttl`
inline constexpr Duration max_interval = std::chrono::hours(24);  // also for `ttl` and `timeout`
inline constexpr Duration min_timeout = std::chrono::milliseconds(10);
inline constexpr unsigned max_streak = 100;  // for `rise` and `fall`
inline constexpr std::size_t max_path_size = 1024;

}  // namespace muster::services
