// What a process may be given by whoever starts it, and no program reckons with. Thin.
#pragma once

namespace muster::process {

// First of all in main(). SIGCHLD that is ignored would hide how a child has ended; and what is
// opened next would take the place of a closed standard input or output, and get what is written.
void mend_inherited();

}  // namespace muster::process
