// `muster services --watch`. It follows a list of instances across restarts of the agent, and keeps
// a file and the program that reads it current (docs/services.md, "Proxies").
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "agent/api/protocol/services.h"
#include "cli/context.h"

namespace muster::cli {

struct ServiceWatchOptions {
    api::ServicesRequest request;
    std::function<std::string(const api::ServicesReply&)> render;
    std::string file;                  // if empty, each list is printed
    std::vector<std::string> command;  // runs after the file has changed; may be empty
    bool is_for_proxy = false;         // `render` is a proxy format; see IsolationGuard
};

// Runs until a termination signal arrives, or until an error occurs that retrying cannot fix.
ExitStatus watch_services(const Context& context, const ServiceWatchOptions& options);

}  // namespace muster::cli
