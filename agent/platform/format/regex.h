// Regex compiles and matches untrusted regular expressions with RE2. Limits on the pattern length
// and the compiled size bound the time and memory that a pattern can use.
//
// Thread safety: const methods may be called from any thread. The class performs no I/O.
#pragma once

#include <cstdint>
#include <memory>

#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace re2 {
class RE2;
}

namespace muster::format {

inline constexpr std::size_t max_regex_size = 1024;
// Limits on the instructions in one compiled regex, and in all regexes of one request. Compiling
// takes less than a microsecond for each. `.{1,1000}`, the longest repetition, has 9000.
inline constexpr int max_regex_program_size = 16'000;
inline constexpr std::uint64_t max_filter_program_size = 64'000;

class Regex {
public:
    // Anchored wraps the pattern in `^` and `$` without grouping it, as Serf's member filters do.
    enum class Matching : std::uint8_t { Anywhere, Anchored, FullMatch };

    // Compiles a pattern. The error text is meant to follow the pattern's name, for example "is not
    // valid: missing )".
    static Result<Regex> compile(BytesView text, Matching matching = Matching::Anywhere);
    // Compiles a pattern for matches(subject) only. If `subject` is ASCII, Unicode classes shrink
    // to a few instructions, so patterns such as `\pL{1,63}` fit that compile() refuses.
    static Result<Regex> compile_for(BytesView text, BytesView subject);
    Regex(Regex&&) noexcept;
    Regex& operator=(Regex&&) noexcept;
    ~Regex();

    bool matches(BytesView text) const;
    // Returns the worst-case cost of matching `text_size` bytes, in automaton steps. A step takes a
    // few nanoseconds.
    std::uint64_t cost(std::size_t text_size) const;

private:
    enum class Alphabet : std::uint8_t { Unicode, Latin1 };

    static Result<Regex> compile(BytesView text, Matching matching, Alphabet alphabet);
    Regex(std::unique_ptr<re2::RE2> compiled, Matching matching);

    std::unique_ptr<re2::RE2> compiled_;
    Matching matching_;
};

}  // namespace muster::format
