// Everything that loading a configuration reads from the host. Tests substitute their own.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "swim/base/result.h"
#include "swim/wire/keyring.h"

namespace muster {

struct Environment {
    // Returns the value of an environment variable, or null if it is unset.
    std::function<const char*(const char*)> variable;
    std::function<Result<std::string>(const std::string&)> read_file;
    std::string host_name;
    bool is_root = false;
    std::function<Result<swim::Keyring>(const std::string&)> read_keyring;
    // Returns the sorted names of the configuration files in a directory. If null, conf.d is
    // skipped.
    std::function<Result<std::vector<std::string>>(const std::string&)> list_directory = {};
    // Reads a keyring from a systemd credential. Called only for a path that `exists`.
    std::function<Result<swim::Keyring>(const std::string&)> read_credential = {};
    // Returns true if a file exists. If null, no file does.
    std::function<bool(const std::string&)> exists = {};
    // Returns the names of all environment variables. May be null.
    std::function<std::vector<std::string>()> variables = {};
    // Looks for a program as a hook's process would, in the directories of `search_path`. Returns 0
    // if it can be executed, ENOEXEC if it has CRLF line ends, otherwise ENOENT or EACCES. May be
    // null.
    std::function<int(const std::string& program, const std::string& search_path)> check_program =
        {};
    // Returns the uid of a user, or nullopt if there is no such user. May be null.
    std::function<std::optional<std::uint32_t>(const std::string&)> find_user = {};
    // The same for the gid of a group.
    std::function<std::optional<std::uint32_t>(const std::string&)> find_group = {};
    // Returns the names that list_directory omits and that deserve a warning. May be null.
    std::function<std::vector<std::string>(const std::string&)> list_skipped = {};
    // See unread_files_beside(). May be null.
    std::function<std::vector<std::string>(const std::string&)> list_unread = {};
    // See store::check_files(). May be null.
    std::function<Result<void>(const std::string&)> check_files = {};
    // See exposed_file_warnings(). May be null.
    std::function<std::vector<std::string>(const std::vector<std::string>&,
                                           const std::vector<std::string>&)>
        list_exposed = {};

    bool has_file(const std::string& path) const { return !path.empty() && exists && exists(path); }
};

// Returns the environment of this process.
Environment process_environment();

}  // namespace muster
