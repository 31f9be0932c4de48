#include "agent/platform/process/user.h"

#include <fmt/format.h>
#include <grp.h>
#include <linux/limits.h>
#include <pwd.h>
#include <unistd.h>

#include "swim/base/errno_text.h"
#include "swim/base/integers.h"

namespace muster::process {

Result<User> find_user(const std::string& name) {
    std::vector<char> buffer(16 * 1024);
    passwd entry{};
    passwd* found = nullptr;
    const std::optional<uid_t> uid = parse_integer<uid_t>(name);
    const int error = uid ? getpwuid_r(*uid, &entry, buffer.data(), buffer.size(), &found)
                          : getpwnam_r(name.c_str(), &entry, buffer.data(), buffer.size(), &found);
    if (found == nullptr) {
        return Error{error != 0
                         ? fmt::format("cannot look up the user '{}': {}", name, errno_text(error))
                         : "this host has no user '" + name + "'"};
    }
    std::vector<gid_t> groups(NGROUPS_MAX);
    int count = NGROUPS_MAX;
    if (getgrouplist(entry.pw_name, entry.pw_gid, groups.data(), &count) < 0)
        return Error{"the user '" + name + "' is in more groups than Linux allows"};
    return User{.name = entry.pw_name,
                .uid = entry.pw_uid,
                .gid = entry.pw_gid,
                .groups = {groups.begin(), groups.begin() + count},
                .home = entry.pw_dir};
}

bool become(const User& user) {
    return setgroups(user.groups.size(), user.groups.data()) == 0 && setgid(user.gid) == 0 &&
           setuid(user.uid) == 0;
}

}  // namespace muster::process
