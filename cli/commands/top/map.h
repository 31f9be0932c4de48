// Draws the members as a text map of their network coordinates. The distance between two members
// approximates their round-trip time. Pure.
#pragma once

#include <vector>

#include "cli/commands/top/rows.h"
#include "cli/commands/top/screen.h"

namespace muster::cli {

// Returns a map of size.lines lines (at least two). The last line is the legend.
Frame render_map(const Model& model, const std::vector<MemberRow>& rows, Size size);

}  // namespace muster::cli
