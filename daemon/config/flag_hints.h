// Advice for operators who pass musterd a flag of Serf's or Consul's agent. Pure.
#pragma once

#include <string_view>

namespace muster {

// Returns what to use instead of the flag `name`, which is given without dashes. Returns an empty
// string if there is no advice, as for a flag that musterd has too.
std::string_view foreign_flag_hint(std::string_view name);

}  // namespace muster
