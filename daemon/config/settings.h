// What a person configures: the values that a daemon runs with, once defaults, file, environment
// and flags have been put on top of each other. Plain values; daemon/config/options.h says how each
// is written.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/cluster/config.h"
#include "agent/cluster/tags.h"
#include "agent/election/config.h"
#include "agent/history/retention.h"
#include "agent/hooks/spec.h"
#include "agent/log/log.h"
#include "agent/ring/settings.h"
#include "swim/base/endpoint.h"
#include "swim/base/token_bucket.h"
#include "swim/config.h"
#include "swim/wire/keyring.h"
#include "swim/wire/seal.h"

namespace muster {

inline constexpr std::uint16_t default_port = 7946;
inline constexpr std::uint16_t default_rpc_port = 7373;
inline constexpr std::uint16_t default_http_port = 7374;

// Of a process that a service manager starts and ends.
struct ServiceSettings {
    // A start with seeds is ready once another member was met, or after so long.
    Duration ready_timeout = std::chrono::seconds(10);
    bool leave_on_shutdown = true;  // SIGTERM leaves; else it hands over only
};

struct Settings {
    Bytes node;
    Endpoint bind;
    std::optional<Endpoint> advertise;  // port 0: the bind port
    std::vector<std::string> join;
    cluster::Tags tags;
    std::string api;
    std::optional<Endpoint> rpc_addr;
    std::optional<Endpoint> http_addr;
    std::vector<std::string> http_names;
    std::string http_files;  // the page's directory
    std::string rpc_auth;
    std::string data_dir;  // empty: nothing is kept
    bool ephemeral = false;
    swim::Profile profile = swim::Profile::Lan;
    Bytes label;
    std::string keyring_file;  // empty: none
    // Of the file, or of the credential that seeds it, or the one key that was given; empty: none.
    swim::Keyring keyring;
    std::vector<std::string> notes = {};  // for the log: what is odd about the configuration
    bool seeds_keyring = false;  // keyring is to be written to keyring_file, which is not there yet
    swim::Verify verify;
    LogLevel log_level = LogLevel::Info;
    LogFormat log_format = LogFormat::Text;
    // Timing of the profile, and every knob that was set on top of it. Name, address and versions
    // in it are not used.
    swim::Config swim;
    cluster::Config cluster;
    std::vector<ring::RingSettings> rings;  // empty: the default one
    std::vector<hooks::Spec> hooks;         // Serf's event handlers first
    election::Config election;              // its name is not used
    history::Retention retention;
    TokenBucket::Limits event_limits;
    ServiceSettings service;
};

}  // namespace muster
