#include "agent/features/services/foreign_name.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/core/cluster/tags/service_tag.h"
#include "agent/platform/format/input.h"
#include "swim/base/ascii.h"
#include "swim/base/hash.h"

namespace muster::services {

Bytes service_name_for(BytesView name) {
    Bytes folded = format::keyword(name);
    std::ranges::replace(folded, '_', '-');
    return cluster::is_service_name(folded) ? folded : hashed_name(folded);
}

Bytes hashed_name(BytesView text) {
    constexpr std::size_t max_stem_size = 16;
    Bytes stem;
    for (const char c : format::keyword(text.substr(0, max_stem_size)) + '-')
        if (ascii::is_lower_or_digit(c))
            stem += c;
        else if (!stem.empty() && stem.back() != '-')
            stem += '-';
    return fmt::format("{}{:08x}", stem, xxh3_64(text) >> 32U);
}

}  // namespace muster::services
