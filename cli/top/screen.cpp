#include "cli/top/screen.h"

#include <algorithm>

#include "agent/format/escape.h"

namespace muster::cli {

namespace {

std::string_view sequence(Style style, bool colours) {
    switch (style) {
        case Style::Plain:
            return "";
        case Style::Strong:
            return "\x1b[1m";
        case Style::Title:
            return "\x1b[7m";
        case Style::Soft:
            return colours ? "\x1b[36m" : "";
        case Style::Good:
            return colours ? "\x1b[32m" : "";
        case Style::Doubt:
            return colours ? "\x1b[33m" : "";
        case Style::Bad:
            return colours ? "\x1b[1;31m" : "\x1b[1m";
    }
    return "";
}

// Returns the bytes that draw one line. The cursor is repositioned after non-ASCII text, because
// wide and zero-width characters would otherwise shift the following spans.
std::string drawn(const Line& line, bool colours) {
    std::string text;
    std::size_t at = 0;
    for (const Piece& piece : line) {
        if (piece.column != at)
            text += "\x1b[" + std::to_string(piece.column + 1) + "G";
        const std::string_view style = sequence(piece.style, colours);
        text += style;
        text += piece.text;
        if (!style.empty())
            text += "\x1b[0m";
        const bool is_plain = std::all_of(piece.text.begin(), piece.text.end(),
                                          [](char c) { return static_cast<signed char>(c) > 0; });
        at = is_plain ? piece.column + piece.text.size() : std::string::npos;
    }
    return text;
}

}  // namespace

std::string redrawn(const Picture& shown, const Picture& wanted, bool colours) {
    static const Line nothing;
    std::string text;
    if (shown.empty())
        text += "\x1b[0m\x1b[H\x1b[2J";
    for (std::size_t i = 0; i < std::max(shown.size(), wanted.size()); ++i) {
        const Line& before = i < shown.size() ? shown[i] : nothing;
        const Line& after = i < wanted.size() ? wanted[i] : nothing;
        if (before != after)
            text += "\x1b[" + std::to_string(i + 1) + ";1H\x1b[2K" + drawn(after, colours);
    }
    return text;
}

std::string printed(const Picture& picture, bool colours) {
    std::string text;
    for (const Line& line : picture) {
        std::size_t at = 0;
        for (const Piece& piece : line) {
            text.append(piece.column > at ? piece.column - at : 0, ' ');
            const std::string_view style = colours ? sequence(piece.style, colours) : "";
            text += style;
            text += piece.text;
            if (!style.empty())
                text += "\x1b[0m";
            at = piece.column + api::width(piece.text);
        }
        while (text.ends_with(' '))
            text.pop_back();
        text += '\n';
    }
    return text;
}

std::string clipped(std::string text, std::size_t columns) {
    if (api::width(text) <= columns)
        return text;
    std::size_t at = 0;
    for (std::size_t taken = 0; at < text.size();) {
        const std::size_t length = std::max<std::size_t>(1, api::utf8_length(text, at));
        taken += api::width(std::string_view(text).substr(at, length));
        if (taken >= columns)  // reserve the last column for the `~`
            break;
        at += length;
    }
    text.resize(at);
    return columns == 0 ? std::string() : text + '~';
}

}  // namespace muster::cli
