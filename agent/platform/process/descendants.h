// Finds a process's descendants, or the members of a process group, by scanning /proc. With
// PR_SET_CHILD_SUBREAPER, the descendants include every process that a command has started, even
// those that moved to another session or group.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

namespace muster::process {

// Returns the parent pid from the contents of /proc/PID/stat, or 0 if they are malformed. The
// process name may contain any character.
pid_t parent_in_stat(const std::string& stat);

// Returns true if the process is stopped, or if /proc hides it from this user (hidepid).
bool may_be_stopped(pid_t pid);

// Returns the children of `parent` in no particular order.
std::vector<pid_t> children_of(pid_t parent);

// Returns the descendants of `root` in no particular order, omitting `excluded` and their
// descendants. A concurrent fork may be missed, so repeat the call until none remain.
std::vector<pid_t> descendants_of(pid_t root, const std::vector<pid_t>& excluded = {});

// Like descendants_of() for the caller. Where the kernel lists each thread's children, the cost
// does not depend on the number of other processes, so this is cheap enough to call periodically.
std::vector<pid_t> own_descendants(const std::vector<pid_t>& excluded = {});

// Sends `signal` to each process that descendants_of() returns.
void signal_descendants(pid_t root, int signal);

// Returns the process groups of the descendants of `leader`, except its own and the caller's. A
// parent's group precedes those of its children.
//
// The search ends at a `muster` process, such as `muster lock`, which stops its command itself. The
// command would otherwise get each signal twice, and the second one would interrupt its clean-up.
std::vector<pid_t> groups_below(pid_t leader);

// Returns true if the process exists and is not a zombie.
bool is_running(pid_t pid);

// Returns a running process that is in one of the process groups, if there is any.
std::optional<pid_t> find_running_in(const std::vector<pid_t>& groups);

}  // namespace muster::process
