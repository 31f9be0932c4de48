// What the local API needs to show and to reload the configuration.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "agent/core/cluster/tags/tags.h"
#include "agent/frontends/api/protocol/status.h"
#include "swim/base/result.h"

namespace muster::api {

class ConfigBackend {
public:
    using NotesDone = std::function<void(const std::vector<std::string>&)>;
    using ReloadDone = std::function<void(const Result<ReloadReply>&)>;

    virtual ~ConfigBackend() = default;

    // Returns the configuration in effect, without secrets.
    virtual const std::vector<ConfigEntry>& configuration() const = 0;
    // Returns the tags of that configuration, which changes at run time can override.
    virtual const cluster::Tags& configured_tags() const = 0;
    // Reads the configuration again and applies what can change at run time. Calls `done` at once
    // or later.
    virtual void reload(ReloadDone done) = 0;
    // Calls `done`, at once or later, with the notes of `muster doctor` about configuration files
    // that are not in effect. By then, StatusBackend::findings() covers the stored files too.
    virtual void check_files(NotesDone done) = 0;
};

}  // namespace muster::api
