// The versions of the members' agents, which an operator needs during an upgrade.
#pragma once

#include "cli/context.h"

namespace muster::cli {

// Asks these members for their versions, and returns them by name. A version has its commit if the
// number alone does not tell the builds apart. The result is empty unless the versions differ, and
// lacks the members that did not say.
format::TextMap differing_versions(const Context& context, std::vector<Bytes> members);

}  // namespace muster::cli
