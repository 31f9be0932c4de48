// Utf8Regex matches names and tags, which may contain any bytes. As in Go, each byte that is not
// valid UTF-8 is treated as one U+FFFD. It has the same limits as Regex, and its errors are
// complete messages for the user.
//
// Thread safety: const methods may be called from any thread. The class performs no I/O.
#pragma once

#include <cstdint>
#include <string>

#include "agent/platform/format/regex.h"
#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::format {

// The maximum number of tag regexes in one filter.
inline constexpr std::size_t max_tag_regexes = 16;

class Utf8Regex {
public:
    using Matching = Regex::Matching;

    // Compiles a pattern. `what` names its purpose in the error message: "the regex for WHAT,
    // 'TEXT', is not valid: ...".
    static Result<Utf8Regex> compile(const std::string& what, BytesView text, Matching matching);

    bool matches(BytesView text) const;
    std::uint64_t cost(std::size_t text_size) const { return regex_.cost(text_size); }

private:
    explicit Utf8Regex(Regex regex);

    Regex regex_;
};

}  // namespace muster::format
