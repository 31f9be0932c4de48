#include "cli/commands/top/screen.h"

#include <algorithm>

#include "agent/platform/format/escape.h"

namespace muster::cli {

namespace {

std::string_view sequence(Style style, bool colours) {
    switch (style) {
        case Style::Plain:
            return "";
        case Style::Bold:
            return "\x1b[1m";
        case Style::Title:
            return "\x1b[7m";
        case Style::Selected:
            return colours ? "\x1b[30;46m" : "\x1b[1;7m";
        case Style::Muted:
            return colours ? "\x1b[36m" : "";
        case Style::Good:
            return colours ? "\x1b[32m" : "";
        case Style::Warning:
            return colours ? "\x1b[33m" : "";
        case Style::Bad:
            return colours ? "\x1b[1;31m" : "\x1b[1m";
    }
    return "";
}

// Returns the bytes that draw one line. The cursor is repositioned after non-ASCII text, because
// wide and zero-width characters would otherwise shift the following spans.
std::string draw_line(const Line& line, bool colours) {
    std::string text;
    std::size_t at = 0;
    for (const TextSpan& span : line) {
        if (span.column != at)
            text += "\x1b[" + std::to_string(span.column + 1) + "G";
        const std::string_view style = sequence(span.style, colours);
        text += style;
        text += span.text;
        if (!style.empty())
            text += "\x1b[0m";
        const bool is_ascii =
            std::ranges::all_of(span.text, [](char c) { return static_cast<signed char>(c) > 0; });
        at = is_ascii ? span.column + span.text.size() : std::string::npos;
    }
    return text;
}

// Returns the length in bytes of the character at `at`. An invalid byte counts as a character.
std::size_t character_length(std::string_view text, std::size_t at) {
    return std::max<std::size_t>(1, format::utf8_length(text, at));
}

// Returns the length in bytes of the longest prefix of `text` that fits into `columns` columns.
std::size_t fitting_length(std::string_view text, std::size_t columns) {
    std::size_t at = 0;
    for (std::size_t taken = 0; at < text.size();) {
        const std::size_t length = character_length(text, at);
        taken += format::display_width(text.substr(at, length));
        if (taken > columns)
            break;
        at += length;
    }
    return at;
}

}  // namespace

std::string diff_frames(const Frame& shown, const Frame& next, bool colours) {
    static const Line empty_line;
    std::string text;
    if (shown.empty())
        text += "\x1b[0m\x1b[H\x1b[2J";
    for (std::size_t i = 0; i < std::max(shown.size(), next.size()); ++i) {
        const Line& before = i < shown.size() ? shown[i] : empty_line;
        const Line& after = i < next.size() ? next[i] : empty_line;
        if (before != after)
            text += "\x1b[" + std::to_string(i + 1) + ";1H\x1b[2K" + draw_line(after, colours);
    }
    return text;
}

std::string frame_to_text(const Frame& frame, bool colours) {
    std::string text;
    for (const Line& line : frame) {
        std::size_t at = 0;
        for (const TextSpan& span : line) {
            text.append(span.column > at ? span.column - at : 0, ' ');
            const std::string_view style = colours ? sequence(span.style, colours) : "";
            text += style;
            text += span.text;
            if (!style.empty())
                text += "\x1b[0m";
            at = span.column + format::display_width(span.text);
        }
        while (text.ends_with(' '))
            text.pop_back();
        text += '\n';
    }
    return text;
}

std::string clip_to_width(std::string text, std::size_t columns) {
    if (format::display_width(text) <= columns)
        return text;
    if (columns == 0)
        return {};
    text.resize(fitting_length(text, columns - 1));
    return text + '~';
}

std::vector<std::string> wrap_to_width(std::string_view text, std::size_t columns) {
    std::vector<std::string> lines;
    while (!text.empty()) {
        std::size_t length = std::max(fitting_length(text, columns), character_length(text, 0));
        if (const std::size_t space = text.rfind(' ', length);
            length < text.size() && space != std::string_view::npos && space > 0) {
            length = space;
        }
        lines.emplace_back(text.substr(0, length));
        text.remove_prefix(std::min(text.find_first_not_of(' ', length), text.size()));
    }
    return lines;
}

}  // namespace muster::cli
