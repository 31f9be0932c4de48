// Parses the command line of `serf agent` by the rules of Go's flag package. Pure.
#pragma once

#include <string>
#include <vector>

#include "daemon/import/serf_config.h"

namespace muster {

struct SerfFlags {
    std::vector<std::string> paths;  // of -config-file and -config-dir, in order
    SerfConfig config;               // the other flags; values may be empty, zero or false
};

// `arguments` may start with `agent` or `serf agent`. Other words before the first flag are paths.
// Errors and notes never quote a value that could be a key.
SerfFlags read_serf_flags(const std::vector<std::string>& arguments);

}  // namespace muster
