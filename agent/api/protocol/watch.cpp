#include "agent/api/protocol/watch.h"

namespace muster::api {

Result<hooks::EventSet> watched_events(std::string_view on) {
    if (on.size() > max_on_size)
        return Error{"it has " + std::to_string(on.size()) + " bytes, at most " +
                     std::to_string(max_on_size) + " are possible (write all for every event)"};
    const std::vector<std::string> filters = hooks::EventSet::split(on.empty() ? "all" : on);
    for (const std::string& filter : filters) {
        if (filter == "query" || filter.starts_with("query:"))
            return Error{"'" + format::printable(filter) +
                         "' cannot be watched: queries are no part of the history (give the agent "
                         "a hook for them, which can also answer them: docs/hooks.md)"};
    }
    return hooks::EventSet::parse(filters);
}

}  // namespace muster::api
