// Temporary files for tests, fuzz targets and benchmarks.
#pragma once

#include <stdlib.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <string_view>

#include "swim/base/assert.h"

namespace muster {

// A new directory that is removed, with its contents, when this object is destroyed.
struct TempDir {
    // The default ignores TMPDIR, because the path of a Unix socket must be short.
    explicit TempDir(const std::string& parent = "/tmp") : path(parent + "/muster-test-XXXXXX") {
        MUSTER_ASSERT(::mkdtemp(path.data()) != nullptr);
    }
    ~TempDir() {
        std::error_code ignored;
        std::filesystem::permissions(path, std::filesystem::perms::owner_all, ignored);
        std::filesystem::remove_all(path, ignored);
    }
    TempDir(const TempDir&) = delete;
    TempDir& operator=(const TempDir&) = delete;

    // These return the path of an entry, which need not exist.
    std::string file(const std::string& name) const { return path + "/" + name; }
    std::string operator/(const std::string& name) const { return file(name); }

    // Writes a file and returns its path.
    std::string put(const std::string& name, std::string_view content, mode_t mode = 0600) const {
        std::ofstream stream(file(name), std::ios::binary);
        stream << content << std::flush;
        MUSTER_ASSERT(stream.good() && ::chmod(file(name).c_str(), mode) == 0);
        return file(name);
    }

    // Returns the number of entries whose names have this prefix.
    std::size_t count(std::string_view prefix = {}) const {
        std::size_t found = 0;
        for (const auto& entry : std::filesystem::directory_iterator(path))
            found += entry.path().filename().string().starts_with(prefix) ? 1U : 0U;
        return found;
    }

    std::string path;
};

// Returns an empty string if the file is missing.
inline std::string file_content(const std::string& path) {
    std::ifstream stream(path, std::ios::binary);
    return {std::istreambuf_iterator<char>(stream), {}};
}

}  // namespace muster
