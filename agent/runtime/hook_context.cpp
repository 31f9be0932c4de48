#include "agent/runtime/hook_context.h"

#include <filesystem>

#include "agent/features/hooks/driver/node_conditions.h"

namespace muster {

hooks::Caller hook_caller(const NodeDriver& driver, const Bytes& name,
                          const std::string& api_path) {
    hooks::Caller caller;
    caller.name = name;
    // A hook runs in its own working directory, so it needs an absolute path.
    std::error_code error;
    const std::filesystem::path absolute = std::filesystem::absolute(api_path, error);
    caller.api = error || api_path.empty() ? api_path : absolute.string();
    if (!driver.has_node())
        return caller;
    caller.tags = driver.node().tags();
    const election::LeaderStatus status = driver.leader();
    if (const auto presumed = status.presumed()) {
        caller.leader = presumed->name;
        caller.term = presumed->term;
    }
    if (status.mode == election::Mode::Quorum)
        caller.quorum = hooks::quorum_of(driver.node(), status).is_reached();
    return caller;
}

}  // namespace muster
