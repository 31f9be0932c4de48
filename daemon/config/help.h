// The texts of --help. cli/completions.sh parses them, so each option takes exactly one line,
// indented by two spaces. Pure.
#pragma once

#include <string>
#include <vector>

#include "daemon/config/options.h"

namespace muster {

std::string main_help(const std::vector<Option>& options);
std::string rehearse_help();
std::string restore_help();
std::string import_serf_help();
std::string import_consul_help();

}  // namespace muster
