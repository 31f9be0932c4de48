#include "agent/frontends/api/protocol/watch.h"

#include <fmt/format.h>

#include "agent/platform/format/input.h"

namespace muster::api {

Result<hooks::EventSet> watched_events(std::string_view on) {
    if (on.size() > max_on_size) {
        return Error{
            fmt::format("the list has {} bytes, and the limit is {} (use 'all' for every event)",
                        on.size(), max_on_size)};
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
