// The exit codes of `muster`. Scripts rely on them.
#pragma once

namespace muster::cli {

enum class ExitStatus : int {
    Done = 0,        // success, or the answer is yes
    Error = 1,       // includes an agent that cannot be reached
    Usage = 2,       // the command line is wrong
    NotReached = 3,  // the condition did not hold before the timeout
    No = 4,          // the answer is no
};

}  // namespace muster::cli
