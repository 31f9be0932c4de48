// The rule for the name of a hook or of a watch's command. The name appears between two colons in
// each idempotency key, and without quotes in suggested commands.
#pragma once

#include <string_view>

#include "agent/features/hooks/spec.h"
#include "swim/base/ascii.h"

namespace muster::hooks {

inline bool is_valid_name(std::string_view text) {
    return !text.empty() && text.size() <= max_name_size && text.front() != '-' &&
           text.front() != '.' && ascii::has_only(text, ascii::is_alphanumeric, "._-");
}

}  // namespace muster::hooks
