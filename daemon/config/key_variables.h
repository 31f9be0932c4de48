// Guards against an environment variable that supplied the keys and has become empty or unset. That
// is usually an accident, unlike a key that is deleted from a file or from the flags. Pure: all
// reads go through Environment.
#pragma once

#include "daemon/config/environment.h"
#include "daemon/config/origin.h"
#include "daemon/config/settings.h"
#include "swim/base/result.h"

namespace muster {

// Sets agent.key_variable, and adds a note for each empty variable that could have supplied keys.
// REQUIRES: find_keys() has run.
void note_key_variables(Settings& settings, const Origins& origins, bool has_config_flag,
                        const Environment& environment);

// Returns an error if there are no keys, and the variable that supplied them to the data
// directory's last run is gone.
// REQUIRES: find_keys() has run.
Result<void> check_key_variable(const Settings& settings, const Environment& environment);

}  // namespace muster
