// Decodes terminal input into key presses. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace muster::cli {

enum class Key : std::uint8_t {
    Text,  // a printable character
    Enter,
    Escape,
    Backspace,
    Up,
    Down,
    Left,
    Right,
    PageUp,
    PageDown,
    Home,
    End,
    Redraw,  // Ctrl-L
    Unknown
};

struct KeyPress {
    Key key = Key::Unknown;
    std::string text;  // for Key::Text: one UTF-8 character
};

// Removes the first key press from `bytes` and returns it. Returns nullopt if `bytes` is empty or
// starts with an incomplete character or escape sequence.
std::optional<KeyPress> take_key_press(std::string& bytes);

}  // namespace muster::cli
