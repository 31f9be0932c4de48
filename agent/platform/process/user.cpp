#include "agent/platform/process/user.h"

#include <grp.h>
#include <linux/limits.h>
#include <pwd.h>
#include <unistd.h>

#include <charconv>

#include "swim/base/errno_text.h"

namespace muster::process {

Result<User> find_user(const std::string& name) {
    std::vector<char> buffer(16 * 1024);
    passwd entry{};
    passwd* found = nullptr;
    uid_t uid = 0;
    const char* const end = name.data() + name.size();
    const std::from_chars_result number = std::from_chars(name.data(), end, uid);
    const int error = number.ec == std::errc() && number.ptr == end
                          ? getpwuid_r(uid, &entry, buffer.data(), buffer.size(), &found)
                          : getpwnam_r(name.c_str(), &entry, buffer.data(), buffer.size(), &found);
    if (found == nullptr) {
        return Error{error != 0 ? "cannot look up the user '" + name + "': " + errno_text(error)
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
