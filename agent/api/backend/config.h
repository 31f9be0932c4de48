// What the local API needs to show and to reload the configuration.
#pragma once

#include <string>
#include <vector>

#include "agent/api/messages/config_entry.h"
#include "swim/base/result.h"

namespace muster::api {

// The outcome of a reload, as human-readable phrases.
struct Reloaded {
    std::vector<std::string> changed;        // now in effect
    std::vector<std::string> needs_restart;  // changed, but in effect only after a restart
};

class ConfigBackend {
public:
    virtual ~ConfigBackend() = default;

    // Returns the configuration in effect, without secrets.
    virtual const std::vector<ConfigEntry>& configuration() const = 0;
    // Reads the configuration again and applies what can change at run time.
    virtual Result<Reloaded> reload() = 0;
};

}  // namespace muster::api
