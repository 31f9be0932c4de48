// Converts the names and IDs of other systems, such as Consul, to the form of muster's. Pure.
#pragma once

#include "swim/base/bytes.h"

namespace muster::services {

// Returns a valid service name for any text. It ignores letter case and reads '_' as '-', so that
// "Node_Exporter" becomes "node-exporter". If that is not enough, it returns hashed_name().
Bytes service_name_for(BytesView name);

// Returns a valid name that has the start of `text` and a hash of all of it. Members must agree on
// it, so it must never change.
Bytes hashed_name(BytesView text);

}  // namespace muster::services
