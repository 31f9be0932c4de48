// Adjusts the values that Serf accepts and musterd does not, so that any configuration with which
// Serf starts can be imported. Pure.
#pragma once

#include "daemon/import/serf_config.h"

namespace muster {

// Rewrites or removes such values in `config`, and adds a note for each change in behaviour. It
// never widens a listening address or removes a key. Values that Serf rejects too are left alone.
void fit_to_musterd(SerfConfig& config);

}  // namespace muster
