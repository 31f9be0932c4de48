// One option of the daemon as it is in effect, for people who ask what holds and why. Plain text; a
// secret is never in it.
#pragma once

#include <string>

namespace muster::api {

struct ConfigEntry {
    std::string key;     // "bind", "swim.probe_interval", "tag.role", "hook.page"
    std::string value;   // "" when none is set; "(secret)" for one that is not shown
    std::string source;  // "default", "profile", "file", "environment", "flag"
    std::string where;   // "FILE:LINE", the variable, the flag; "" of a default

    bool operator==(const ConfigEntry&) const = default;
};

}  // namespace muster::api
