#include "swim/wire/fields.h"

#include <fmt/format.h>

namespace muster::swim {

bool FieldError::fail_in(BytesView name) {
    path = std::string(name) + (path.empty() ? "" : ".") + path;
    return false;
}

bool FieldError::within(std::size_t count, std::size_t limit) {
    if (count <= limit)
        return true;
    reason = fmt::format("expected at most {} entries, found {}", limit, count);
    return false;
}

}  // namespace muster::swim
