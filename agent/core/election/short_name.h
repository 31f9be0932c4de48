// Shortens a member's name for the election's messages and its record, which allow max_name bytes.
// Only a member that is not a voter can have a longer name.
#pragma once

#include "swim/base/bytes.h"

namespace muster::election {

// Returns `name` if it has at most max_name bytes. Otherwise returns its beginning, "~" and its
// XXH3-64 hash in hex. The result is stored in the record, so this function must never change.
Bytes short_name(BytesView name);

// Returns a prefix of every name that short_name() shortens to `name`, or an empty view if there
// can be no such name.
BytesView shortened_prefix(BytesView name);

}  // namespace muster::election
