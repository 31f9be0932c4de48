// Brings an option's value, as it was typed, into the form that the option's parser expects. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "daemon/config/origin.h"

namespace muster {

// Returns the elements of a list that was given as one string.
std::vector<std::string> split_values(const OptionValue& value, std::string_view text);

// Returns true if an environment variable with this value counts as not set.
bool is_unset(const Option& option, std::string_view text);

// Splits the lists in a flag or variable, removes stray white space, and spells a switch as "true"
// or "false". Returns an error if a switch is neither. Adds a warning for a value that is kept
// although it is probably a mistake.
Result<void> normalize(ConfigValue& setting, std::vector<std::string>& warnings);

}  // namespace muster
