// Checks the fields of the command `query`.
#pragma once

#include "agent/frontends/api/protocol/messaging.h"

namespace muster::api {

// Without `extended`, accepts an invalid regular expression, as Serf does. No member responds then.
Result<void> check_query(const QueryRequest& request, bool extended);

}  // namespace muster::api
