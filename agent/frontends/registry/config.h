// The settings that let clients register instances.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "agent/features/services/target_limit.h"

namespace muster::registry {

struct Config {
    std::string token = {};       // a secret
    std::string token_file = {};  // the daemon reads `token` from it
    bool without_token = false;
    std::vector<services::IpNetwork> check_networks = {};

    bool enabled() const { return without_token || !token.empty(); }
};

// Fails unless an HTTP header can carry `token`. The error does not quote it.
inline Result<void> validate_token(std::string_view token) {
    if (token.empty() || token.size() > 1024 ||
        std::ranges::any_of(token, [](unsigned char c) { return c < ' ' || c > '~'; })) {
        return Error{"the token must be one line of 1 to 1024 printable ASCII characters"};
    }
    return {};
}

}  // namespace muster::registry
