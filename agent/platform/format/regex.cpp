#include "agent/platform/format/regex.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <string>
#include <utility>

namespace muster::format {

namespace {

// The memory limit for one regex's program and automata. It also bounds the compile time.
constexpr std::int64_t max_memory = 512 * 1024;

re2::StringPiece piece(BytesView bytes) {
    return {bytes.data(), bytes.size()};
}

bool is_ascii(BytesView bytes) {
    return std::ranges::all_of(bytes, [](char c) { return octet(c) < 0x80; });
}

}  // namespace

Regex::Regex(std::unique_ptr<re2::RE2> compiled, Matching matching)
    : compiled_(std::move(compiled)), matching_(matching) {}
Regex::Regex(Regex&&) noexcept = default;
Regex& Regex::operator=(Regex&&) noexcept = default;
Regex::~Regex() = default;

Result<Regex> Regex::compile(BytesView text, Matching matching) {
    return compile(text, matching, Alphabet::Unicode);
}

// Latin-1 and UTF-8 agree on ASCII. A pattern with an escape above \xff needs Unicode.
Result<Regex> Regex::compile_for(BytesView text, BytesView subject) {
    const bool fits_latin1 = is_ascii(subject) && is_ascii(text) && !text.contains("\\x{");
    return compile(text, Matching::Anywhere, fits_latin1 ? Alphabet::Latin1 : Alphabet::Unicode);
}

Result<Regex> Regex::compile(BytesView text, Matching matching, Alphabet alphabet) {
    if (text.size() > max_regex_size)
        return Error{fmt::format("has {} bytes, the limit is {}", text.size(), max_regex_size)};
    re2::RE2::Options options;
    options.set_log_errors(false);
    options.set_max_mem(max_memory);
    if (alphabet == Alphabet::Latin1)
        options.set_encoding(re2::RE2::Options::EncodingLatin1);
    const bool anchored = matching == Matching::Anchored;
    const std::string pattern = anchored ? "^" + std::string(text) + "$" : std::string(text);
    auto compiled = std::make_unique<re2::RE2>(pattern, options);
    const bool too_large = compiled->ok()
                               ? compiled->ProgramSize() > max_regex_program_size
                               : compiled->error_code() == re2::RE2::ErrorPatternTooLarge;
    if (too_large)
        return Error{"is too complex (avoid large repetition counts)"};
    if (!compiled->ok())
        return Error{"is not valid: " + compiled->error()};
    return Regex(std::move(compiled), matching);
}

bool Regex::matches(BytesView text) const {
    return matching_ == Matching::FullMatch ? re2::RE2::FullMatch(piece(text), *compiled_)
                                            : re2::RE2::PartialMatch(piece(text), *compiled_);
}

std::uint64_t Regex::cost(std::size_t text_size) const {
    // In the worst case, every instruction runs for every character.
    return (text_size + 1) * static_cast<std::uint64_t>(compiled_->ProgramSize());
}

}  // namespace muster::format
