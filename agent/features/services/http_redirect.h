// The redirects that an HTTP check follows (docs/internals/checks.md, "HTTP checks"). Pure.
#pragma once

#include <optional>

#include "agent/features/services/check.h"

namespace muster::services {

inline constexpr unsigned max_redirects = 5;

// Returns the header Location of the response that begins with `bytes`, an empty text if it has
// none, or nullopt if more bytes are needed. Like curl, it accepts lines without a carriage return.
std::optional<Bytes> find_location(BytesView bytes);

// Returns the check that requests the `location` of `response` from the same server, at `target`.
// Fails if the location has another scheme, host or port, so that a server can neither direct the
// agent elsewhere nor pass on the check's headers. An error never quotes the location.
Result<CheckSpec> follow_redirect(const CheckSpec& spec, const Endpoint& target,
                                  const CheckResult& response);

}  // namespace muster::services
