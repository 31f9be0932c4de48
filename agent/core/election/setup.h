// Everything that a node's election starts with: its configuration and the content of its file.
#pragma once

#include "agent/core/election/config.h"
#include "agent/core/election/hard_state.h"

namespace muster::election {

struct Setup {
    Config config;  // `name` is set to the node's name
    LoadedState loaded;
};

}  // namespace muster::election
