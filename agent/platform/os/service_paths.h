// The files of musterd.service, for the commands that prepare or check them. The unit has the same
// values.
#pragma once

namespace muster::os {

// The unit starts only if this file exists.
inline constexpr char service_config_file[] = "/etc/muster/musterd.toml";
// Only root can read this file. systemd passes it to the agent as a credential.
inline constexpr char service_identity_file[] = "/etc/credstore/musterd.identity";
inline constexpr char service_data_dir[] = "/var/lib/muster";
// musterd-hook@NAME runs the script NAME in this directory.
inline constexpr char service_hook_directory[] = "/etc/muster/hooks.d";

}  // namespace muster::os
