#include "swim/wire/fields.h"

namespace muster::swim {

bool FieldError::fail_in(BytesView name) {
    path = std::string(name) + (path.empty() ? "" : ".") + path;
    return false;
}

bool FieldError::within(std::size_t count, std::size_t limit) {
    if (count <= limit)
        return true;
    reason =
        "expected at most " + std::to_string(limit) + " entries, found " + std::to_string(count);
    return false;
}

}  // namespace muster::swim
