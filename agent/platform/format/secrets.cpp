// Shells quote one value in many ways: it's may become 'it'\''s', 'it'"'"'s', $'it\'s' or it\'s.
// Instead of listing these, we compare the secret and the text without their quoting characters.
#include "agent/platform/format/secrets.h"

#include <algorithm>
#include <utility>

#include "agent/platform/format/input.h"
#include "swim/base/integers.h"

namespace muster::format {

namespace {

constexpr BytesView quoting_characters = "'\"\\$";
constexpr BytesView word_separators = " \t\n";
constexpr BytesView shell_escape_letters = "abeEfnrtv";
constexpr BytesView shell_escape_values = "\a\b\x1b\x1b\f\n\r\t\v";

bool is_quoting(char c) {
    return quoting_characters.contains(c);
}

// Decodes what follows a backslash in $'...'. Returns the byte, and how much of `text` spells it.
// REQUIRES: `text` is not empty.
std::pair<char, std::size_t> decode_shell_escape(BytesView text) {
    const BytesView digits = text.substr(0, 3);
    BytesView rest = digits;
    if (const auto octal = take_integer<unsigned>(rest, 8))
        return {static_cast<char>(*octal), digits.size() - rest.size()};
    const std::size_t letter = shell_escape_letters.find(text.front());
    return {letter == BytesView::npos ? text.front() : shell_escape_values[letter], 1};
}

struct TextRange {
    std::size_t begin = 0;
    std::size_t end = 0;
};

// The words of a text without quoting characters, separated by single spaces.
struct UnquotedText {
    Bytes bytes;
    std::vector<TextRange> sources;  // where each byte is in the original text
};

UnquotedText strip_quoting(BytesView text, bool decodes_escapes) {
    UnquotedText out;
    bool has_separator = false;
    for (std::size_t at = 0; at < text.size();) {
        const std::size_t begin = at;
        char c = text[at++];
        if (c == '\\' && decodes_escapes && at < text.size()) {
            const auto [decoded, size] = decode_shell_escape(text.substr(at));
            c = decoded;
            at += size;
        }
        if (word_separators.contains(c)) {
            has_separator = !out.bytes.empty();
        } else if (!is_quoting(c)) {
            if (std::exchange(has_separator, false))
                out.bytes += ' ';
            out.bytes += c;
            out.sources.resize(out.bytes.size(), {begin, at});
        }
    }
    return out;
}

std::vector<TextRange> find_secret(BytesView secret, BytesView text, bool is_cut) {
    std::vector<TextRange> found;
    if (secret.empty())
        return found;
    for (std::size_t at = 0; (at = text.find(secret, at)) != BytesView::npos; at += secret.size())
        found.push_back({at, at + secret.size()});
    if (!is_cut)
        return found;
    // The cut may also have left the letter or the digits of an escape.
    const std::size_t max_remnant = text.find_first_of(shell_escape_letters) == 0
                                        ? 1
                                        : text.substr(0, text.find_first_not_of("01234567")).size();
    for (std::size_t remnant = 0; remnant <= std::min<std::size_t>(max_remnant, 3); ++remnant) {
        BytesView rest = secret;
        while (!text.substr(remnant).starts_with(rest))
            rest.remove_prefix(1);
        if (rest.size() >= min_secret_size)
            found.push_back({0, remnant + rest.size()});
    }
    return found;
}

// A match lacks the quoting characters at the ends of the secret itself, so this adds them.
TextRange with_outer_quoting(TextRange range, BytesView secret, BytesView text) {
    while (is_quoting(secret.front()) && range.begin > 0 && is_quoting(text[range.begin - 1]))
        --range.begin;
    while (is_quoting(secret.back()) && range.end < text.size() && is_quoting(text[range.end]))
        ++range.end;
    return range;
}

}  // namespace

bool is_secret_header(BytesView name) {
    return keyword(name) != "host";
}

std::vector<Bytes> hide_arguments(std::vector<Bytes> command) {
    if (command.size() > 1) {
        command.resize(1);
        command.emplace_back(secret_text);
    }
    return command;
}

Bytes hide_secrets(const std::vector<BytesView>& secrets, BytesView text, bool is_cut) {
    if (secrets.empty())
        return Bytes(text);
    // Secrets may overlap, so all are marked before any is replaced.
    std::vector<bool> is_secret(text.size());
    const auto mark = [&](TextRange range) {
        if (const std::size_t size = range.end - range.begin; size >= min_secret_size)
            std::fill_n(is_secret.begin() + static_cast<std::ptrdiff_t>(range.begin), size, true);
    };
    // \t is a tab in $'...', but the letter t elsewhere.
    const UnquotedText readings[] = {strip_quoting(text, /*decodes_escapes=*/false),
                                     strip_quoting(text, /*decodes_escapes=*/true)};
    for (const BytesView secret : secrets) {
        if (secret.size() < min_secret_size)
            continue;
        for (const TextRange match : find_secret(secret, text, is_cut))
            mark(match);
        const Bytes unquoted = strip_quoting(secret, /*decodes_escapes=*/false).bytes;
        for (const auto& [bytes, sources] : readings) {
            for (const TextRange match : find_secret(unquoted, bytes, is_cut)) {
                const TextRange source{sources[match.begin].begin, sources[match.end - 1].end};
                mark(with_outer_quoting(source, secret, text));
            }
        }
    }
    Bytes hidden;
    for (std::size_t i = 0; i < text.size(); ++i)
        if (!is_secret[i])
            hidden += text[i];
        else if (i == 0 || !is_secret[i - 1])
            hidden += "***";
    return hidden;
}

}  // namespace muster::format
