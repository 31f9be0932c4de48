// Loads the daemon's configuration from defaults, files, environment variables and flags, in
// increasing order of precedence. Loading collects errors instead of stopping at the first.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "agent/frontends/api/protocol/status.h"
#include "daemon/config/daemon_config.h"
#include "daemon/config/environment.h"
#include "daemon/config/file_notes.h"
#include "daemon/config/flags.h"

namespace muster {

// musterd.service sets this variable to the socket of the runner for hooks with `user`.
inline constexpr char runner_socket_variable[] = "MUSTER_RUNNER_SOCKET";

struct LoadedConfig {
    enum class Action : std::uint8_t {
        Run,
        Validate,
        Version,
        Help,
        Rehearse,
        Restore,
        RunHooks,
        ImportSerf,
        ImportConsul
    };
    Action action = Action::Run;
    RehearseFlags rehearsal;                // for Action::Rehearse
    SerfSources serf_sources;               // for Action::ImportSerf
    std::vector<std::string> consul_paths;  // for Action::ImportConsul
    std::string backup_path;                // for Action::Restore
    std::string help;
    DaemonConfig config;
    std::vector<std::string> errors;    // each names the origin, the problem and the fix
    std::vector<std::string> warnings;  // input that is ignored or unsafe
    // The only error is that the keyring file cannot be read, or cannot be read safely. A later
    // start may succeed, because the file may still be on its way to this host.
    bool only_keyring_failed = false;
    // A hash of the input for each option that was set, and one for all [[ring]] tables. The values
    // themselves are not kept because they may be secret.
    std::map<std::string, std::size_t> value_hashes = {};
    std::vector<api::ConfigEntry> entries = {};  // effective configuration; empty on errors
    std::vector<std::string> files_read = {};    // config_file, those in conf.d, and keyrings
    std::string config_file = {};                // empty if no file was given
    FileDigests digests = {};                    // of config_file and those in conf.d
    // Those of `warnings` that `muster reload` prints: about files and the hooks' filters.
    std::vector<std::string> reload_warnings = {};
    // The files with a key, a token or an identity. An exposed keyring is an error instead.
    std::vector<std::string> secret_files = {};
    // The files that define a hook with `user`, and must therefore stay root's.
    std::vector<std::string> root_files = {};
};

// Returns the keys of the options that changed and need a restart, and "[[ring]]" if a ring
// changed. Hooks, tags and the log level are never listed, because a reload applies them.
std::vector<std::string> changes_needing_restart(const LoadedConfig& before,
                                                 const LoadedConfig& now);

// Loads the configuration. `arguments` excludes the program name.
LoadedConfig load(const std::vector<std::string>& arguments, const Environment& environment);

}  // namespace muster
