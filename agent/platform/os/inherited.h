// Repairs unusual process state inherited from the parent process.
#pragma once

namespace muster::os {

// Resets SIGCHLD and opens /dev/null on each closed standard descriptor. Call first in main().
//
// An ignored SIGCHLD would hide the exit status of children. A closed standard descriptor would be
// reused by the next file opened, which would then receive the program's output.
void repair_inherited_state();

}  // namespace muster::os
