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
// if it leads nowhere. Fails if `links` excludes a link, if the kernel refuses to follow one, or if
// one is another user's link in a shared folder such as /tmp.
//
// A link can appear at the result later, so open that with O_NOFOLLOW, or rename a file over it.
Result<std::string> resolve_links(const std::string& path, Links links = Links::Any);

// Resolves a file of a data directory with Links::Trusted. Also fails if it is a FIFO, a socket or
// a device, which could block its reader. One can appear later, so also open it with O_NONBLOCK.
Result<std::string> resolve_stored_file(const std::string& path);

// Returns `advice`, which tells root to change `path` with a command such as chown. If the way to
// `path` has another user's link, that command would change a file of that user's choice. The
// result then names the link and its target instead.
std::string advice_for_root(const std::string& path, const std::string& advice);

}  // namespace muster::os
