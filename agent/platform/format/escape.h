// Converts arbitrary bytes to text for JSON, terminals and logs. Names, tags and payloads may
// contain any bytes. Output must be valid UTF-8 and must not contain terminal control sequences.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "swim/base/bytes.h"

namespace muster::format {

using TextMap = std::map<Bytes, Bytes, std::less<>>;  // for example, a member's tags

// Returns the length (1 to 4) of the UTF-8 sequence at `bytes[at]`, or 0 if it is invalid. Overlong
// forms, surrogates and code points above U+10FFFF are invalid.
// REQUIRES: at < bytes.size()
std::size_t utf8_length(BytesView bytes, std::size_t at);
bool is_utf8(BytesView bytes);
// Appends `bytes`, replacing each byte that is not valid UTF-8 with U+FFFD. Go's regexp package
// interprets invalid input the same way.
void append_utf8(BytesView bytes, std::string& out);

// Appends a quoted JSON string. Returns false if invalid UTF-8 had to be replaced.
bool append_json_string(BytesView bytes, std::string& out);

void append_base64(BytesView bytes, std::string& out);
// Decodes padded standard base64. Returns nullopt for any other input.
std::optional<Bytes> decode_base64(std::string_view text);

// Escapes `bytes` for a terminal or a log line. Control characters, invisible or text-reordering
// characters, and invalid UTF-8 are written as \xNN.
std::string printable(BytesView bytes);
// Returns the number of terminal columns that printable text occupies. An ideograph takes two and a
// combining mark none. This approximates Unicode Annex 11 by whole blocks.
std::size_t display_width(std::string_view text);

// Returns a share of 1 as a percentage with two decimals.
std::string percent(double share);

}  // namespace muster::format
