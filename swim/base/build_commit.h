// The commit that this program was built from. build_commit.cmake generates the definition, which
// is in the library muster_version.
#pragma once

namespace muster {

// Returns the first 12 hex digits of the commit, or an empty string if the source was not a git
// checkout. Uncommitted changes do not affect it.
const char* build_commit();

}  // namespace muster
