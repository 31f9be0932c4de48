// The file that stores a watch's position: the journal's id and the last change that was handled.
//
//     {"journal":"5f0c...","seq":17}
//
// write_cursor() replaces the file atomically and syncs it, so after a crash of the process or the
// host it holds either the old position or the new one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "swim/base/result.h"

namespace muster::cli {

struct Cursor {
    std::string journal;
    std::uint64_t seq = 0;  // 0 if no change has been handled
    // The command has seen a member list that is newer than `seq`, while the agent could not write
    // its journal. The file has the key "ahead" only then.
    bool is_ahead = false;

    bool operator==(const Cursor&) const = default;
};

// Returns nullopt if the file does not exist. Fails if it is unreadable or is not a cursor file.
Result<std::optional<Cursor>> read_cursor(const std::string& path);
// If `path` is a symbolic link, replaces its target.
Result<void> write_cursor(const std::string& path, const Cursor& cursor);

}  // namespace muster::cli
