// Implements `musterd import-serf`, which converts a Serf agent's JSON configuration to TOML and
// reports the settings that have no equivalent. Pure: the tags file is read through a callback.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "swim/base/result.h"

namespace muster {

struct SerfFile {
    std::string name;  // used in errors
    std::string text;
};

struct ImportResult {
    std::string toml;                 // includes the encryption key if the input has one
    std::vector<std::string> notes;   // settings without an equivalent, and what to do instead
    std::vector<std::string> errors;  // if not empty, `toml` is empty
};

// Merges `files` as Serf does, and converts the result. Lists are concatenated, tags are merged by
// key, and for other settings the last file wins. `read_file` is called for `tags_file`.
ImportResult import_serf(const std::vector<SerfFile>& files,
                         const std::function<Result<std::string>(const std::string&)>& read_file);

}  // namespace muster
