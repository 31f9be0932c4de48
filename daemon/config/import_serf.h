// `musterd import-serf`: the JSON configuration of Serf's agent as one of ours, and what of it has
// no equivalent. Pure but for reading the file of tags that such a configuration can name.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "swim/base/result.h"

namespace muster {

struct SerfFile {
    std::string name;  // for the errors
    std::string text;
};

struct Imported {
    std::string toml;                 // comes with comments; holds a key if the configuration did
    std::vector<std::string> notes;   // what has no equivalent, and what to do instead
    std::vector<std::string> errors;  // not empty: nothing was made
};

// Of several files the later ones win, as Serf's agent merges its own: lists add, tags add one by
// one, the rest is replaced. `read_file` is asked for what `tags_file` names.
Imported import_serf(const std::vector<SerfFile>& files,
                     const std::function<Result<std::string>(const std::string&)>& read_file);

}  // namespace muster
