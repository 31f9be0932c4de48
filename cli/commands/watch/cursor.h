// How far a watch has come, in a file: which journal, and the last of its changes that is done
// with.
//
//     {"journal":"5f0c...","seq":17}
//
// It is replaced as a whole and is on the disk when write() returns: whatever ends this process or
// the host, it says what it said before or what it says now.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "swim/base/result.h"

namespace muster::cli {

struct Cursor {
    std::string journal;
    std::uint64_t seq = 0;  // 0: none is done with

    bool operator==(const Cursor&) const = default;
};

// None: there is no such file yet. The error names it: it cannot be read, or is no cursor.
Result<std::optional<Cursor>> read_cursor(const std::string& path);
// None: it is written. Of a link it is the target that is replaced.
std::optional<Error> write_cursor(const std::string& path, const Cursor& cursor);

}  // namespace muster::cli
