// Checks and builds the command of a hook with `user`, for the runner or for an agent that is root.
// Except make_user_command(), these block on the disk or on a directory service.
#pragma once

#include <string>

#include "agent/features/hooks/spec.h"
#include "agent/features/hooks/user/messages.h"
#include "agent/platform/process/child.h"
#include "agent/platform/process/user.h"
#include "swim/base/result.h"

namespace muster::hooks {

// Fails if another user than root could have written the file that defines the hook.
Result<void> check_hook_file(const Spec& spec);
// Fails if another user than root or `user` could change the hook's program, or add one to a PATH
// that the hook searches.
Result<void> check_hook_program(const Spec& spec, const process::User& user);
// Applies both checks, and returns the hook's user.
Result<process::User> check_user_hook(const Spec& spec);

// Returns the command for one run. Of the request, it takes only the event's variables, the input
// and the limit on output. It inherits no variable. Fails if the request has any other variable.
Result<process::Command> make_user_command(const Spec& spec, const process::User& user,
                                           const std::string& api, RunRequest request);

}  // namespace muster::hooks
