// Makes one of SQLite's reads fail as it does on EIO, for as long as the object lives.
#pragma once

#include <sqlite3.h>

#include <catch2/catch.hpp>
#include <map>

namespace muster::store {

class FailingRead {
public:
    // Fails the `nth` read of any file that is opened from now on. 0 fails none.
    explicit FailingRead(int nth) : vfs_(*sqlite3_vfs_find(nullptr)) {
        arm(nth);
        base = sqlite3_vfs_find(nullptr);
        vfs_.zName = "failing-read";
        vfs_.xOpen = &open;
        REQUIRE(sqlite3_vfs_register(&vfs_, /*makeDflt=*/1) == SQLITE_OK);
    }
    ~FailingRead() {
        remaining = 0;
        sqlite3_vfs_unregister(&vfs_);
        sqlite3_vfs_register(base, /*makeDflt=*/1);
    }
    FailingRead(const FailingRead&) = delete;
    FailingRead& operator=(const FailingRead&) = delete;

    static void arm(int nth) { remaining = nth; }
    static bool has_failed() { return remaining == 0; }

private:
    struct Methods {
        sqlite3_io_methods patched;  // first, so that a file's pMethods points to the whole struct
        const sqlite3_io_methods* real;
    };

    static int read(sqlite3_file* file, void* out, int size, sqlite3_int64 offset) {
        if (remaining > 0 && --remaining == 0)
            return SQLITE_IOERR_CORRUPTFS;
        return reinterpret_cast<const Methods*>(file->pMethods)
            ->real->xRead(file, out, size, offset);
    }
    static int open(sqlite3_vfs* /*vfs*/, const char* name, sqlite3_file* file, int flags,
                    int* out_flags) {
        const int code = base->xOpen(base, name, file, flags, out_flags);
        if (code == SQLITE_OK) {
            Methods& entry = methods[file->pMethods] = {*file->pMethods, file->pMethods};
            entry.patched.xRead = &read;
            file->pMethods = &entry.patched;
        }
        return code;
    }

    static inline int remaining = 0;
    static inline sqlite3_vfs* base = nullptr;
    static inline std::map<const sqlite3_io_methods*, Methods> methods;
    sqlite3_vfs vfs_;
};

}  // namespace muster::store
