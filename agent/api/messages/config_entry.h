// The effective value of one daemon option and its origin, as text for the operator. It never
// contains a secret.
#pragma once

#include <string>

namespace muster::api {

struct ConfigEntry {
    std::string key;     // "bind", "swim.probe_interval", "tag.role", "hook.page"
    std::string value;   // "" if unset; "(secret)" if redacted
    std::string source;  // "default", "profile", "file", "environment", "flag"
    std::string where;   // "FILE:LINE", the variable or the flag; "" for a default

    bool operator==(const ConfigEntry&) const = default;
};

}  // namespace muster::api
