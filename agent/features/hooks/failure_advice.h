// Recognises common causes of a hook's failure in its output. Pure.
#pragma once

#include <string>

#include "swim/base/bytes.h"

namespace muster::hooks {

// Returns advice in parentheses after a space, or an empty string if no cause is recognised.
const char* failure_advice(BytesView output);

// Returns why a run has failed, with its excerpt and any advice, for this host's log.
std::string describe_failure(const std::string& why, BytesView excerpt);

}  // namespace muster::hooks
