// Renders the screen of `muster top` from the model and the UI state. Pure.
#pragma once

#include <cstdint>

#include "cli/commands/top/model.h"
#include "cli/commands/top/screen.h"
#include "cli/commands/top/ui_state.h"

namespace muster::cli {

// Returns a frame of exactly size.lines lines. `now_ns` is Unix time. Also updates the page
// size and the selected member in `ui`, and clamps its positions.
Frame render_frame(const Model& model, UiState& ui, Size size, std::int64_t now_ns);

// Returns the frame for `--once`, which lists every member and has no key bar.
Frame render_full_frame(const Model& model, std::size_t columns, std::int64_t now_ns);

}  // namespace muster::cli
