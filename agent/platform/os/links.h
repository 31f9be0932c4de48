// Resolves symbolic links for the callers that cannot leave that to the kernel. For example,
// rename() would replace a link instead of its target.
#pragma once

#include <cstdint>
#include <string>

#include "swim/base/result.h"

namespace muster::os {

enum class Links : std::uint8_t {
    Any,
    // Root follows only its own links, and other users follow any. This is for the files of a data
    // directory, where the agent's user and its hooks can create links.
    Trusted,
};

// Returns the file to which the link at `path` leads. Returns `path` itself if it is not a link, or
// if it leads nowhere. Fails if `links` excludes a link, or if the kernel refuses to follow one, as
// it does for another user's link in /tmp.
//
// A link can appear at the result later, so open that with O_NOFOLLOW, or rename a file over it.
Result<std::string> resolve_links(const std::string& path, Links links = Links::Any);

}  // namespace muster::os
