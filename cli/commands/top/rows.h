// Filters and sorts the members for the table of `muster top`. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/commands/top/model.h"
#include "cli/commands/top/ui_state.h"

namespace muster::cli {

struct MemberRow {
    const api::MemberInfo* member = nullptr;  // points into the Model
    std::optional<Duration> rtt;              // from the polled agent; nullopt if unknown or self
    unsigned failures = 0;                    // in the 24 hours before `now_ns`
    std::int64_t since_ns = 0;                // Unix time when the status began; 0 if unknown
    std::vector<Bytes> failing;               // see Model::failing_instances()
};

// Returns the members that match the filter in `ui`, in its sort order. `now_ns` is Unix time.
std::vector<MemberRow> member_rows(const Model& model, const UiState& ui, std::int64_t now_ns);

// Returns the rank of a status by severity. 0 is the most severe.
int severity_rank(const api::Keyword<api::MemberStatus>& status);

// Returns the member's tags as "key=value" for display and filtering. Omits the muster tag.
std::vector<std::string> tag_texts(const api::MemberInfo& member);

}  // namespace muster::cli
