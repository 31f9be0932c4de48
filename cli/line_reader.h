// LineReader reads the lines of standard input as they arrive, in bounded memory. It accepts the
// encodings and line ends of agent/platform/format/saved_text.h.
#pragma once

#include <string>
#include <vector>

#include "cli/context.h"

namespace muster::cli {

class LineReader {
public:
    static constexpr std::size_t max_line = std::size_t{1} << 20U;

    // REQUIRES: `terminal` outlives the reader.
    explicit LineReader(Terminal& terminal) : terminal_(terminal) {}

    // Waits for at least one line, and returns those that have arrived. Returns none at the end of
    // the input.
    Result<std::vector<std::string>> read();

private:
    std::size_t size_of_whole_lines() const;

    Terminal& terminal_;
    std::string pending_;
    std::string utf16_mark_;  // the byte order mark, if the input is UTF-16
    bool has_begun_ = false;  // the encoding is known
    bool has_ended_ = false;
};

}  // namespace muster::cli
