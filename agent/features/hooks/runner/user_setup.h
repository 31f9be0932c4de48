// Prepares an agent to run its hooks with `user`, at its start and at each reload.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "agent/features/hooks/runner/channel.h"
#include "agent/features/hooks/spec.h"
#include "agent/platform/process/user.h"
#include "swim/base/result.h"

namespace muster::hooks {

struct UserSetup {
    // Why each of these hooks cannot run, and what to do about it.
    std::map<std::string, std::string> refusals;
    // The users of the other hooks, if the agent switches to them itself.
    std::map<std::string, process::User> users;
    Channel runner;
    bool needs_runner = false;
};

// Connects to a new runner at `runner_socket`, and compares its hooks with `specs`. If that path is
// empty, it checks the hooks itself, as an agent that is root must. It does nothing if no hook has
// `user`. Blocks on the disk, and for up to 5 s on the runner.
std::shared_ptr<UserSetup> set_up_users(const std::vector<Spec>& specs,
                                        const std::string& runner_socket);

// Returns one sentence for each refusal.
std::vector<std::string> describe_refusals(const UserSetup& setup);

}  // namespace muster::hooks
