#include "agent/frontends/api/server/router.h"

#include <algorithm>

namespace muster::api {

const Route* Router::find(std::string_view name) const {
    const auto is_named = [name](const Route& route) { return route.command->name == name; };
    const auto found = std::ranges::find_if(routes_, is_named);
    return found != routes_.end() ? &*found : nullptr;
}

Route& Router::add_route(const CommandSpec& spec, Route::Handle handle) {
    return routes_.emplace_back(Route{spec.info, std::move(handle), error_body_of(NoBody{}), spec});
}

}  // namespace muster::api
