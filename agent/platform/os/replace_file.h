// Replaces a file atomically. After a crash, the file holds either the old content or all of the
// new content. A symbolic link is followed and preserved, as resolve_links() describes.
#pragma once

#include <sys/types.h>

#include <string>

#include "agent/platform/os/links.h"
#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::os {

// Returns the name that a new version of `path` must get. Fails if that exists and is not a regular
// file, because a rename would destroy a device or a pipe.
Result<std::string> file_to_replace(const std::string& path, Links links = Links::Any);

// Replaces the file and blocks until it is synced to disk. The new file has the permissions `mode`,
// less the umask. An error names the file and the step that failed. The old content is then intact,
// unless the error says that the file was replaced.
Result<void> replace_file(const std::string& path, BytesView content, mode_t mode);

// The two steps of replace_file(), for a caller that must write several files before it replaces
// any. The destructor removes new content that was not committed.
class StagedFile {
public:
    // Writes and syncs the new content beside the file, which stays unchanged.
    static Result<StagedFile> write(const std::string& path, BytesView content, mode_t mode,
                                    Links links = Links::Any);
    StagedFile(StagedFile&& other) noexcept;
    StagedFile& operator=(StagedFile&&) = delete;
    ~StagedFile();

    const std::string& temp_path() const { return temp_path_; }
    Result<void> commit();  // replaces the file

private:
    explicit StagedFile(std::string target);

    std::string target_;
    std::string temp_path_;  // empty once there is nothing to remove
};

// Syncs the directory of a file that was just renamed, so that the rename survives a crash.
Result<void> sync_replacement(const std::string& target);

// Returns an error if replace_file() would refuse the file, or could not write to its directory.
// Writes nothing.
Result<void> can_replace(const std::string& path);

}  // namespace muster::os
