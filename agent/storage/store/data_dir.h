// DataDir holds the lock on an agent's data directory. Two agents that shared a directory would
// both assume the same member's identity.
//
// The lock is an flock on the file `lock`, so it is released however the process exits. The file
// contains the process id, which is used only in the error that a second agent reports. Network
// file systems without flock are not supported.
#pragma once

#include <string>

#include "swim/base/result.h"

namespace muster::store {

class DataDir {
public:
    // Locks `path`, an existing directory. The error names the lock's holder or the cause of
    // failure. `if_in_use` is its advice for the first case. Also fails if check_files() does,
    // which it calls once no other agent can be running.
    static Result<DataDir> lock(
        const std::string& path,
        const char* if_in_use = "use a different --data-dir, or --ephemeral");
    DataDir(DataDir&& other) noexcept;
    DataDir& operator=(DataDir&& other) noexcept;
    ~DataDir();

    // Returns false if the directory was deleted or moved, in which case further writes are lost.
    bool exists() const;
    const std::string& path() const { return path_; }
    std::string file(const char* name) const { return path_ + "/" + name; }

private:
    DataDir(std::string path, int fd);

    std::string path_;
    int fd_;
};

// Fails if one of muster's files in `directory` is a link that root must not follow, a FIFO or a
// device (see os::resolve_stored_file()). Call it before the first use of any of those files. The
// directory need not exist.
Result<void> check_files(const std::string& directory);

// Makes SQLite keep the temporary file of a VACUUM in `directory`, because the host may have no
// other writable one. SQLite unlinks the file as soon as it is open.
// REQUIRES: no database of this process is open.
void keep_temporary_files_in(const std::string& directory);

}  // namespace muster::store
