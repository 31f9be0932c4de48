// The options of the Consul API.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "swim/base/endpoint.h"

namespace muster::consul {

inline constexpr std::uint16_t default_port = 8500;

enum class KvMode : std::uint8_t { Off, Read, Write };

struct Config {
    Endpoint listen = {};                 // unspecified: the API is off; port 0 picks a free port
    std::vector<std::string> names = {};  // allowed Host names, besides addresses and localhost
    std::string datacenter = "dc1";       // in lower case; the agent sets it
    KvMode kv = KvMode::Off;              // with Off, /v1/kv/ has no keys

    bool enabled() const { return !listen.is_unspecified(); }
};

}  // namespace muster::consul
