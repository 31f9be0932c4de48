// The configuration that a daemon runs with, out of defaults, file, environment and flags, in
// rising order of precedence; or everything that is wrong with it, not only the first thing.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "agent/api/server/config_entry.h"
#include "daemon/config/flags.h"
#include "daemon/config/settings.h"
#include "swim/base/result.h"

namespace muster {

// The outside world, so that a test can be another one.
struct Surroundings {
    std::function<const char*(const char*)> variable;  // null: not set
    std::function<Result<std::string>(const std::string&)> read_file;
    std::string host_name;
    bool is_root = false;
    std::function<Result<swim::Keyring>(const std::string&)> read_keyring;
    // The names of the configuration files in a folder, in their order; null: there are no folders.
    std::function<Result<std::vector<std::string>>(const std::string&)> list_folder = {};
    // Of what the service manager has handed over; null beside `exists` that finds nothing.
    std::function<Result<swim::Keyring>(const std::string&)> read_credential = {};
    std::function<bool(const std::string&)> exists = {};  // null: nothing does
    std::function<std::vector<std::string>()> variables =
        {};  // the names of all; null: there are none
};

// The process's own.
Surroundings real_surroundings();

struct Loaded {
    enum class Wish : std::uint8_t { Run, Validate, Version, Help, Rehearse, ImportSerf };
    Wish wish = Wish::Run;
    RehearsalWishes rehearsal;            // of Rehearse
    std::vector<std::string> serf_files;  // of ImportSerf
    std::string help;
    Settings settings;
    std::vector<std::string> errors;    // each complete: where, what, and what to do
    std::vector<std::string> warnings;  // what is ignored and seems to be meant; complete, too
    bool only_lacks_keyring =
        false;  // that error may pass by itself: whoever brings the file is not done yet
    // A hash of what was given for each option, and for each kind of table: not the values, which
    // may be secret.
    std::map<std::string, std::size_t> given = {};
    std::vector<api::ConfigEntry> entries = {};  // what is in effect, if there is no error
    std::string config_file = {};                // that was read; empty: none
};

// What stands otherwise in the second and needs a restart: names of options, "[[ring]]". Not hooks,
// tags and the log's level.
std::vector<std::string> differences(const Loaded& before, const Loaded& now);

// `arguments` without the program's name.
Loaded load(const std::vector<std::string>& arguments, const Surroundings& surroundings);

}  // namespace muster
