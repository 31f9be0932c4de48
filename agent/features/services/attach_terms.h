// What a process asks for when it attaches. Each part may be empty.
#pragma once

#include <cstdint>
#include <optional>

#include "agent/features/services/description.h"

namespace muster::services {

struct AttachTerms {
    std::uint16_t port = 0;
    std::optional<std::uint32_t> weight = {};
    Description description = {};
    std::int32_t pid = 0;
};

}  // namespace muster::services
