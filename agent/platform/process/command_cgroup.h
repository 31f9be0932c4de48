// A cgroup for the command of `muster run`. It contains every process that the command forks, so
// the kernel can kill them all at once, however fast they fork.
//
// It is created only under cgroup v2, and only if this process may subdivide its own cgroup. That
// cgroup must be the root of the hierarchy (as in a container), be delegated by systemd
// (`Delegate=yes`, user units), or have an owner other than root. Otherwise callers fall back to
// finding descendants in /proc.
#pragma once

#include <optional>
#include <string>

namespace muster::process {

class CommandCgroup {
public:
    // Creates a cgroup below this process's own, named after its pid. Returns an empty object if
    // that is not possible. This is not an error, because callers have a fallback.
    static CommandCgroup make();

    CommandCgroup() = default;
    explicit operator bool() const { return !path_.empty(); }

    // Moves the calling process into the cgroup. Returns false on failure.
    bool enter() const;
    // Kills every process in the cgroup.
    void kill() const;
    // Removes the cgroup. Call once it is empty.
    void remove();

private:
    explicit CommandCgroup(std::string path) : path_(std::move(path)) {}

    std::string path_;
};

// Returns the file system path of this process's v2 cgroup, given the contents of /proc/self/cgroup
// and /proc/self/mountinfo. Returns nullopt if the hierarchy is absent or not mounted.
std::optional<std::string> own_cgroup(const std::string& cgroup, const std::string& mountinfo);

}  // namespace muster::process
