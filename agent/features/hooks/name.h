// The rule for the name of a hook or of a watch's command. The name appears between two colons in
// each idempotency key, and without quotes in suggested commands.
#pragma once

#include <algorithm>
#include <string_view>

#include "agent/features/hooks/spec.h"

namespace muster::hooks {

inline bool is_valid_name(std::string_view text) {
    const auto is_allowed = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               c == '.' || c == '_' || c == '-';
    };
    return !text.empty() && text.size() <= max_name_size && text.front() != '-' &&
           text.front() != '.' && std::all_of(text.begin(), text.end(), is_allowed);
}

}  // namespace muster::hooks
