// Frames of styled text, and the escape sequences that update a terminal from one frame to the
// next. Only changed lines are written. All sequences are widely supported (ECMA-48, plus xterm's
// ?1049 and ?7). Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace muster::cli {

enum class Style : std::uint8_t { Plain, Bold, Title, Selected, Muted, Good, Warning, Bad };

// Styled text at a given column. The text is not escaped, so the caller must make bytes from peers
// printable first.
struct TextSpan {
    std::size_t column = 0;
    std::string text;
    Style style = Style::Plain;
    bool operator==(const TextSpan&) const = default;
};
using Line = std::vector<TextSpan>;  // left to right, without overlaps
using Frame = std::vector<Line>;

struct Size {
    std::size_t columns = 80;
    std::size_t lines = 24;
    bool operator==(const Size&) const = default;
};

// Returns the bytes that update the terminal from `shown` to `next`. If `shown` is empty, they
// clear the screen and draw everything.
std::string diff_frames(const Frame& shown, const Frame& next, bool colours);
// Returns the frame as lines of text. Without `colours`, the result has no escape sequences.
std::string frame_to_text(const Frame& frame, bool colours);

// Switch to the alternate screen with the cursor hidden and line wrapping off, and back.
inline constexpr std::string_view enter_screen = "\x1b[?1049h\x1b[?25l\x1b[?7l";
inline constexpr std::string_view leave_screen = "\x1b[0m\x1b[?7h\x1b[?25h\x1b[?1049l";

// Truncates `text` to at most `columns` columns. Truncated text ends with `~`.
std::string clip_to_width(std::string text, std::size_t columns);
// Breaks `text` into lines of at most `columns` columns, at a space where possible. Every line has
// at least one character, even if that is too wide.
std::vector<std::string> wrap_to_width(std::string_view text, std::size_t columns);

}  // namespace muster::cli
