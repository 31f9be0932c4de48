// Replaces a file at one stroke: after a crash it holds either what it held before or all that is
// new, never a part. A link is followed, and stays.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>

#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::process {

// Blocks until the disk has it. `mode`: what a new file may be used for, less the umask. The error
// names the file and the step that failed; then the old content is still there, unless it is said
// otherwise.
std::optional<Error> replace_file(const std::string& path, BytesView content, mode_t mode);

// Whether its folder lets replace_file() begin, without trying; the error names the folder.
std::optional<Error> can_replace(const std::string& path);

}  // namespace muster::process
