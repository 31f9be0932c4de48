#include "agent/frontends/api/protocol/watch.h"

#include "agent/platform/format/input.h"

namespace muster::api {

Result<hooks::EventSet> watched_events(std::string_view on) {
    if (on.size() > max_on_size) {
        return Error{"the list has " + std::to_string(on.size()) + " bytes, and the limit is " +
                     std::to_string(max_on_size) + " (use 'all' for every event)"};
    }
    const std::vector<std::string> filters = hooks::EventSet::split(on.empty() ? "all" : on);
    for (const std::string& filter : filters) {
        if (format::keyword(filter.substr(0, filter.find(':'))) == "query") {
            return Error{"'" + format::printable(filter) +
                         "' cannot be watched: queries are not recorded in the history (use a "
                         "hook, see muster-hooks(7))"};
        }
    }
    return hooks::EventSet::parse(filters);
}

}  // namespace muster::api
