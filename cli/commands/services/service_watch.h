// `muster services --watch` (docs/internals/routing.md, "Proxies").
#pragma once

#include <functional>
#include <string>

#include "agent/frontends/api/protocol/services.h"
#include "cli/commands/services/output_watch.h"

namespace muster::cli {

struct ServiceWatchOptions {
    api::ServicesRequest request;
    std::function<std::string(const api::ServicesReply&)> render;
    OutputOptions output;
};

// Runs until a termination signal arrives, or until an error occurs that retrying cannot fix.
ExitStatus watch_services(const Context& context, const ServiceWatchOptions& options);

}  // namespace muster::cli
