// The parts of a reloaded configuration that a running agent can apply.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "agent/core/cluster/tags/tags.h"
#include "agent/core/ring/config.h"
#include "agent/features/hooks/spec.h"
#include "agent/features/services/spec.h"
#include "agent/frontends/api/protocol/status.h"
#include "swim/base/notice.h"

namespace muster {

namespace hooks {
struct UserSetup;
}

// What `muster doctor` says about the configuration files.
struct ConfigFileNotes {
    std::vector<std::string> unapplied = {};  // they differ from those loaded, or cannot be read
    std::vector<std::string> skipped = {};
    std::vector<std::string> exposed = {};  // they have a secret, and other users can read them
};

// Compares the files on disk with one loaded configuration. It blocks on the disk, and must own all
// its data, because its thread can outlive the agent.
using CompareConfigFiles = std::function<ConfigFileNotes()>;

struct ReloadedConfig {
    std::vector<hooks::Spec> hooks;
    cluster::Tags tags;
    LogLevel log_level = LogLevel::Info;
    std::vector<std::string> needs_restart;  // one phrase for each other setting that changed
    std::vector<api::ConfigEntry> entries;   // the whole new configuration
    std::vector<services::Spec> services = {};
    std::vector<ring::RingConfig> rings = {};
    std::vector<std::string> warnings = {};  // for the client that asked for the reload
    CompareConfigFiles compare_files = {};
    bool enables_extra_instances = false;  // the running agent has them off
    bool enables_voter = false;            // the running agent was not configured to vote
    bool extra_instances = false;
    std::vector<std::string> log_warnings = {};
    std::shared_ptr<hooks::UserSetup> user_setup =
        {};  // for `hooks`; may be null if none has `user`
};

// Reads the configuration again. Like CompareConfigFiles, it blocks and must own all its data.
using ReadConfig = std::function<Result<ReloadedConfig>()>;

}  // namespace muster
