// The user as whom a child process runs.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "swim/base/result.h"

namespace muster::process {

struct User {
    std::string name;
    uid_t uid = 0;
    gid_t gid = 0;
    std::vector<gid_t> groups;
    std::string home;
};

// Looks up a user by name or by uid. It can block on a directory service.
Result<User> find_user(const std::string& name);

// Gives this process the user's IDs and groups, and no others. Returns false if it cannot. Safe to
// call between fork() and exec.
bool become(const User& user);

}  // namespace muster::process
