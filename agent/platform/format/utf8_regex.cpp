#include "agent/platform/format/utf8_regex.h"

#include <utility>

#include "agent/platform/format/escape.h"

namespace muster::format {

Utf8Regex::Utf8Regex(Regex regex) : regex_(std::move(regex)) {}

Result<Utf8Regex> Utf8Regex::compile(const std::string& what, BytesView text, Matching matching) {
    Result<Regex> compiled = Regex::compile(text, matching);
    if (compiled)
        return Utf8Regex(*std::move(compiled));
    std::string message = "the regex for " + what;
    // Do not quote an overlong pattern, which would bury the error.
    message += text.size() > max_regex_size ? " " : ", '" + printable(text) + "', ";
    return Error{message + printable(compiled.error().text)};
}

bool Utf8Regex::matches(BytesView text) const {
    if (is_utf8(text))
        return regex_.matches(text);
    std::string sanitized;
    append_utf8(text, sanitized);
    return regex_.matches(sanitized);
}

}  // namespace muster::format
