#include "agent/platform/process/command_cgroup.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <csignal>
#include <fstream>
#include <iterator>
#include <memory>
#include <sstream>
#include <string_view>
#include <system_error>
#include <vector>

#include "swim/base/integers.h"

namespace muster::process {

namespace {

constexpr const char* prefix = "muster-run-";

std::string read_text(const char* path) {
    std::ifstream file(path);
    return {std::istreambuf_iterator<char>(file), {}};
}

bool write_text(const std::string& path, std::string_view text) {
    const int fd = ::open(path.c_str(), O_WRONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    const bool written = write(fd, text.data(), text.size()) == static_cast<ssize_t>(text.size());
    close(fd);
    return written;
}

bool is_delegated(const std::string& path, const char* attribute) {
    char value[2] = {};
    return getxattr(path.c_str(), attribute, value, sizeof value) == 1 && value[0] == '1';
}

// A cgroup must have a single writer, so systemd's cgroups are left alone unless delegated.
bool may_subdivide(const std::string& path) {
    struct stat found{};
    if (stat(path.c_str(), &found) != 0)
        return false;
    // Every cgroup except the root has a cgroup.type file.
    const bool is_root = access((path + "/cgroup.type").c_str(), F_OK) != 0;
    return is_root || found.st_uid != 0 || is_delegated(path, "user.delegate") ||
           is_delegated(path, "trusted.delegate");
}

// Returns true if the guard whose pid is in the cgroup's name is still running.
bool guard_is_running(std::string_view name) {
    name.remove_prefix(std::string_view(prefix).size());
    const pid_t guard = parse_integer<pid_t>(name).value_or(0);
    return guard > 0 && ::kill(guard, 0) == 0;
}

// Removes the cgroups left behind by killed guards. Cgroups that are in use remain.
void remove_stale_cgroups(const std::string& parent) {
    const std::unique_ptr<DIR, int (*)(DIR*)> folder(opendir(parent.c_str()), &closedir);
    // The stream is not shared. NOLINTNEXTLINE(concurrency-mt-unsafe)
    while (const dirent* entry = folder ? readdir(folder.get()) : nullptr) {
        const std::string_view name = entry->d_name;
        if (name.starts_with(prefix) && !guard_is_running(name))
            rmdir((parent + "/" + entry->d_name).c_str());
    }
}

}  // namespace

// A line of mountinfo: "id parent major:minor root mount-point options [fields] - type source ...".
std::optional<std::string> own_cgroup(const std::string& cgroup, const std::string& mountinfo) {
    std::istringstream memberships(cgroup);
    std::string line;
    std::optional<std::string> own;
    while (std::getline(memberships, line))
        if (line.starts_with("0::/"))
            own = line.substr(3);
    std::istringstream mounts(mountinfo);
    // A path with ".." is outside this process's cgroup namespace.
    while (own && !own->contains("/..") && std::getline(mounts, line)) {
        std::istringstream words(line);
        const std::vector<std::string> fields{std::istream_iterator<std::string>(words), {}};
        const std::size_t separator = line.find(" - cgroup2 ");
        constexpr std::size_t root = 3;
        constexpr std::size_t mount_point = 4;
        // The path is valid only under a mount of the hierarchy's root.
        if (separator != std::string::npos && fields.size() > mount_point && fields[root] == "/")
            return fields[mount_point] + (*own == "/" ? "" : *own);
    }
    return std::nullopt;
}

CommandCgroup CommandCgroup::make() {
    const std::optional<std::string> parent =
        own_cgroup(read_text("/proc/self/cgroup"), read_text("/proc/self/mountinfo"));
    if (!parent || !may_subdivide(*parent))
        return {};
    remove_stale_cgroups(*parent);
    const std::string path = *parent + "/" + prefix + std::to_string(getpid());
    constexpr mode_t mode = 0755;
    if (mkdir(path.c_str(), mode) != 0)
        return {};
    CommandCgroup created(path);
    // cgroup.kill requires Linux 5.14.
    if (access((path + "/cgroup.kill").c_str(), W_OK) != 0) {
        created.remove();
        return {};
    }
    return created;
}

bool CommandCgroup::enter() const {
    return write_text(path_ + "/cgroup.procs", "0");
}

void CommandCgroup::kill() const {
    if (!path_.empty())
        write_text(path_ + "/cgroup.kill", "1");
}

void CommandCgroup::remove() {
    if (!path_.empty())
        rmdir(path_.c_str());
    path_.clear();
}

}  // namespace muster::process
