#include "daemon/lifecycle/shutdown_mode.h"

namespace muster {

ShutdownMode next_shutdown_mode(ShutdownMode current, ShutdownRequest request,
                                bool leave_on_shutdown) {
    const bool leaves = request == ShutdownRequest::Stop && leave_on_shutdown;
    switch (current) {
        case ShutdownMode::None:
            return leaves ? ShutdownMode::Leave : ShutdownMode::StopForRestart;
        case ShutdownMode::StopForRestart:
            // A stop request turns a restart into a leave, or exits at once if leaving is disabled.
            return leaves                             ? ShutdownMode::Leave
                   : request == ShutdownRequest::Stop ? ShutdownMode::Immediate
                                                      : ShutdownMode::StopForRestart;
        case ShutdownMode::Leave:
            return request == ShutdownRequest::Stop ? ShutdownMode::Immediate : ShutdownMode::Leave;
        case ShutdownMode::Immediate:
            break;
    }
    return ShutdownMode::Immediate;
}

}  // namespace muster
