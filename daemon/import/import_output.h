// The output of the commands that convert another program's configuration. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "agent/core/cluster/tags/tags.h"
#include "swim/base/time.h"

namespace muster {

struct ImportResult {
    std::string toml;                 // includes the secrets of the input
    std::vector<std::string> notes;   // settings without an equivalent, and what to do instead
    std::vector<std::string> errors;  // if not empty, `toml` is empty
    bool may_hold_secret = false;     // `toml` has a key, a token, a command, headers or a query
};

// Each returns a TOML value on one line.
std::string to_toml(const std::string& text);
std::string to_toml(std::int64_t number);
std::string to_toml(Duration duration);
std::string to_toml(bool value);
std::string to_toml(const std::vector<std::string>& list);
std::string to_toml(const cluster::Tags& tags);

// Returns the errors that musterd would report for `toml`, whichever host it runs on.
std::vector<std::string> generated_file_errors(const std::string& toml);

// Checks that the output loads, clears it if there is any error, and escapes the messages.
ImportResult finish_import(ImportResult result);

}  // namespace muster
