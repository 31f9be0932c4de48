#include "cli/commands/top/keyboard.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "agent/platform/format/escape.h"

namespace muster::cli {

namespace {

constexpr char escape = '\x1b';

// The bytes that follow ESC [ or ESC O, as sent by xterm-like terminals, the Linux console, screen
// and tmux.
struct Sequence {
    std::string_view bytes;
    Key key;
};
constexpr std::array sequences{
    Sequence{"A", Key::Up},    Sequence{"B", Key::Down},    Sequence{"C", Key::Right},
    Sequence{"D", Key::Left},  Sequence{"H", Key::Home},    Sequence{"F", Key::End},
    Sequence{"1~", Key::Home}, Sequence{"7~", Key::Home},   Sequence{"4~", Key::End},
    Sequence{"8~", Key::End},  Sequence{"5~", Key::PageUp}, Sequence{"6~", Key::PageDown},
};

// Returns the length of the parameters plus the final byte, or 0 if the sequence is incomplete.
std::size_t sequence_length(std::string_view rest) {
    const auto end = std::ranges::find_if(rest, [](char c) { return c >= '@' && c <= '~'; });
    return end == rest.end() ? 0 : static_cast<std::size_t>(end - rest.begin()) + 1;
}

KeyPress consume_key(std::string& bytes, std::size_t size, Key key) {
    KeyPress press{key, key == Key::Text ? bytes.substr(0, size) : std::string()};
    bytes.erase(0, size);
    return press;
}

std::optional<KeyPress> take_escape(std::string& bytes) {
    if (bytes.size() == 1 || (bytes[1] != '[' && bytes[1] != 'O'))
        return consume_key(bytes, 1, Key::Escape);
    const std::string_view rest = std::string_view(bytes).substr(2);
    const std::size_t length = sequence_length(rest);
    if (length == 0)
        return std::nullopt;
    const auto known = std::ranges::find_if(
        sequences, [&](const Sequence& each) { return each.bytes == rest.substr(0, length); });
    return consume_key(bytes, 2 + length, known != sequences.end() ? known->key : Key::Unknown);
}

}  // namespace

std::optional<KeyPress> take_key_press(std::string& bytes) {
    if (bytes.empty())
        return std::nullopt;
    switch (bytes.front()) {
        case escape:
            return take_escape(bytes);
        case '\r':
        case '\n':
            return consume_key(bytes, 1, Key::Enter);
        case '\x7f':
        case '\b':
            return consume_key(bytes, 1, Key::Backspace);
        case '\x0c':
            return consume_key(bytes, 1, Key::Redraw);
        default:
            break;
    }
    if (octet(bytes.front()) < ' ')
        return consume_key(bytes, 1, Key::Unknown);
    const std::size_t length = format::utf8_length(bytes, 0);
    if (length > 0)
        return consume_key(bytes, length, Key::Text);
    // Either the start of a multi-byte character or invalid UTF-8.
    constexpr std::size_t max_utf8_length = 4;
    const bool incomplete =
        octet(bytes.front()) >= 0xc2 && bytes.size() < max_utf8_length &&
        std::all_of(
            bytes.begin() + 1, bytes.end(), [](char c) { return (octet(c) & 0xc0) == 0x80; });
    return incomplete ? std::nullopt : std::optional(consume_key(bytes, 1, Key::Unknown));
}

}  // namespace muster::cli
