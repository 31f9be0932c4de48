// Recognises common causes of a hook's failure in its output. Pure.
#pragma once

#include <string>

#include "swim/base/bytes.h"

namespace muster::hooks {

// Returns advice in parentheses after a space, or an empty string if no cause is recognised.
const char* failure_advice(BytesView output);

// Returns why a run has failed, with its excerpt and any advice, for this host's log.
std::string describe_failure(const std::string& why, BytesView excerpt);

// Says that a hook which is no longer configured has dead letters, and what becomes of them.
std::string describe_removed_hook(const std::string& hook, std::size_t letters);

}  // namespace muster::hooks
