// Keeps a secret that a command prints from the host's other users.
#pragma once

#include "swim/base/result.h"

namespace muster::os {

// If `fd` is a regular file, removes all permissions of its group and of other users. A shell
// usually creates the file of a redirection readable by everyone. Pipes, terminals and devices stay
// as they are. Call it before writing the secret. The error says what the user should do.
Result<void> make_output_private(int fd);

}  // namespace muster::os
