#include "daemon/lifecycle/shutdown_mode.h"

namespace muster {

Ending ending_after(Ending before, EndingWish wish, bool leave_on_shutdown) {
    const bool leaves = wish == EndingWish::End && leave_on_shutdown;
    switch (before) {
        case Ending::None:
            return leaves ? Ending::Leave : Ending::HandOver;
        case Ending::HandOver:
            // A stop request turns a restart into a leave, or exits at once if leaving is disabled.
            return leaves                    ? Ending::Leave
                   : wish == EndingWish::End ? Ending::Now
                                             : Ending::HandOver;
        case Ending::Leave:
            return wish == EndingWish::End ? Ending::Now : Ending::Leave;
        case Ending::Now:
            break;
    }
    return Ending::Now;
}

}  // namespace muster
