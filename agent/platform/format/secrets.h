// Hides configured secrets in commands and in the output of checks and hooks. Pure.
#pragma once

#include <vector>

#include "swim/base/bytes.h"

namespace muster::format {

// Shown in place of a secret value.
inline constexpr char secret_text[] = "(secret)";

// A shorter value does not count as a secret.
inline constexpr std::size_t min_secret_size = 4;
// Returns false for the one header of a check whose value is no secret.
bool is_secret_header(BytesView name);

// Returns `command` as a client without full access sees it: the program, and one secret_text for
// all its arguments.
std::vector<Bytes> hide_arguments(std::vector<Bytes> command);

// Replaces each of `secrets` in `text` with "***", also where a shell has quoted it, as under
// `set -x`. It leaves those below min_secret_size. Set `is_cut` if `text` is the end of a longer
// text, and may therefore begin in the middle of a secret.
Bytes hide_secrets(const std::vector<BytesView>& secrets, BytesView text, bool is_cut = false);

}  // namespace muster::format
