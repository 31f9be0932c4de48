// Decides which values of a configuration file are secrets. Pure.
#pragma once

#include <string_view>
#include <vector>

#include "daemon/config/toml_file.h"

namespace muster {

// Returns true if every member gets the values of this option, as with tags.
bool is_published(const Option& option);
// Returns true if `name` is the key of a secret option. A tag of that name is a misplaced secret.
bool is_secret_option(std::string_view name, const std::vector<Option>& options);

// Returns true if the file has a key, a token, or a value that the agent hides in the output of a
// hook or check. Standard variables such as PATH do not count.
bool has_secret(const FileValues& file, const std::vector<Option>& options);

}  // namespace muster
