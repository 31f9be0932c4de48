#include "agent/storage/store/sqlite.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sqlite3.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <ctime>
#include <system_error>

#include "agent/storage/store/marker.h"
#include "swim/base/percent.h"

namespace muster::store {

namespace {

bool is_success(int code) {
    return code == SQLITE_OK || code == SQLITE_ROW || code == SQLITE_DONE;
}

DbFault::Kind kind_of(int code) {
    switch (code & 0xff) {
        // Our SQL cannot cause the last three errors on a valid file, so they also indicate damage.
        case SQLITE_CORRUPT:
        case SQLITE_NOTADB:
        case SQLITE_ERROR:
        case SQLITE_CONSTRAINT:
        case SQLITE_MISMATCH:
            return DbFault::Kind::Damaged;
        default:
            return DbFault::Kind::Disk;
    }
}

// Turns off the preallocated page cache and lookaside buffers, which touch about 130 KB per
// connection. Also turns off memory statistics, which take a lock on every allocation.
void disable_preallocation() {
    static const bool once = sqlite3_config(SQLITE_CONFIG_PAGECACHE, nullptr, 0, 0) == SQLITE_OK &&
                             sqlite3_config(SQLITE_CONFIG_LOOKASIDE, 0, 0) == SQLITE_OK &&
                             sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0) == SQLITE_OK;
    static_cast<void>(once);  // fails if SQLite is already initialized, which only costs memory
}

// Returns true if no file can be created beside `path`. A file system that has no fixed number of
// inodes, such as Btrfs, reports a total of zero.
bool lacks_inodes(const std::string& path) {
    const std::string parent = path.substr(0, path.rfind('/') + 1) + ".";
    struct statvfs disk{};
    return ::statvfs(parent.c_str(), &disk) == 0 && disk.f_files > 0 && disk.f_favail == 0;
}

}  // namespace

// ---- statements ----

void Statement::Release::operator()(sqlite3_stmt* statement) const {
    // Do not cache a statement that failed.
    if (cache_owner != nullptr && sqlite3_reset(statement) == SQLITE_OK) {
        sqlite3_clear_bindings(statement);
        cache_owner->cached_.emplace_back(statement);
    } else {
        sqlite3_finalize(statement);
    }
}

Statement::Statement(sqlite3* db, const char* sql) {
    sqlite3_stmt* prepared = nullptr;
    code_ = sqlite3_prepare_v2(db, sql, -1, &prepared, nullptr);
    statement_.reset(prepared);
}

Statement::Statement(Database& db, const char* sql) : code_(SQLITE_OK) {
    const auto cached = std::ranges::find_if(db.cached_, [&](const auto& each) {
        return std::strcmp(sqlite3_sql(each.get()), sql) == 0;
    });
    if (cached != db.cached_.end()) {
        statement_ = {cached->release(), Release{&db}};
        db.cached_.erase(cached);
        return;
    }
    sqlite3_stmt* prepared = nullptr;
    code_ = sqlite3_prepare_v3(db.get(), sql, -1, SQLITE_PREPARE_PERSISTENT, &prepared, nullptr);
    statement_ = {prepared, Release{&db}};
}

Statement& Statement::bind(int at, BytesView bytes) {
    if (!failed()) {
        // A null pointer would bind NULL instead of an empty value.
        const char* const data = bytes.data() != nullptr ? bytes.data() : "";
        code_ = sqlite3_bind_blob64(statement_.get(), at, data, bytes.size(), SQLITE_STATIC);
    }
    return *this;
}

Statement& Statement::bind(int at, std::int64_t number) {
    if (!failed())
        code_ = sqlite3_bind_int64(statement_.get(), at, number);
    return *this;
}

Statement& Statement::bind_null(int at) {
    if (!failed())
        code_ = sqlite3_bind_null(statement_.get(), at);
    return *this;
}

void Statement::reset() {
    if (!failed())
        code_ = sqlite3_reset(statement_.get());
}

bool Statement::step() {
    if (failed())
        return false;
    code_ = sqlite3_step(statement_.get());
    return code_ == SQLITE_ROW;
}

bool Statement::run() {
    while (step()) {
    }
    const bool done = code_ == SQLITE_DONE;
    if (done)
        sqlite3_reset(statement_.get());
    return done;
}

bool Statement::failed() const {
    return code_ != SQLITE_OK && code_ != SQLITE_ROW && code_ != SQLITE_DONE;
}

BytesView Statement::bytes(int column) const {
    const void* const data = sqlite3_column_blob(statement_.get(), column);
    const int size = sqlite3_column_bytes(statement_.get(), column);
    return {static_cast<const char*>(data), static_cast<std::size_t>(size)};
}

std::int64_t Statement::number(int column) const {
    return sqlite3_column_int64(statement_.get(), column);
}

// ---- the database ----

void Database::Close::operator()(sqlite3* db) const {
    sqlite3_close_v2(db);
}

std::optional<DbFault> Database::open(const std::string& path, Mode mode) {
    disable_preallocation();
    path_ = path;
    sqlite3* opened = nullptr;
    std::string name = path;
    int flags = SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE;
    if (mode == Mode::Write) {
        flags |= SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE;
    } else {
        // Both forms skip locks. The directory lock keeps other writers out. `immutable` ignores
        // the log, but without it SQLite would try to create a missing one.
        const std::string quoted = percent_encode(
            path, [](char c) { return c > ' ' && c < '\x7f' && c != '%' && c != '?' && c != '#'; });
        name = "file:" + quoted + (may_exist(path + "-wal") ? "?vfs=unix-none" : "?immutable=1");
        flags |= SQLITE_OPEN_READONLY | SQLITE_OPEN_URI;
    }
    // Create the file with owner-only permissions, which SQLite copies to its log files. An
    // existing file keeps its mode.
    if (mode == Mode::Write && path != ":memory:") {
        if (const int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
            fd >= 0) {
            ::close(fd);
        }
    }
    const int code = sqlite3_open_v2(name.c_str(), &opened, flags, nullptr);
    db_.reset(opened);
    if (code != SQLITE_OK)
        return fault();
    if (mode == Mode::Read)
        sqlite3_db_config(opened, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
    // A sort or a statement's undo log must not fail because a disk is nearly full.
    if (!run("PRAGMA temp_store = MEMORY"))
        return fault();
    // In this mode the log's index is in memory instead of a shared file.
    if (!run("PRAGMA locking_mode = EXCLUSIVE"))
        return fault();
    return std::nullopt;
}

bool Database::run(const char* sql) {
    return sqlite3_exec(db_.get(), sql, nullptr, nullptr, nullptr) == SQLITE_OK;
}

Result<Bytes> Database::copy(const std::string& path) const {
    sqlite3_int64 size = 0;
    sqlite3_serialize(get(), "main", &size, SQLITE_SERIALIZE_NOCOPY);  // only sets the size
    if (size > max_copy_size)
        return Error{path + " exceeds the 512 MiB that a backup can hold (see journal.max_size)"};
    // sqlite3_serialize() fills a page that it cannot read with zeros.
    if (const std::optional<DbFault> damage = check_pages(*this))
        return Error{fmt::format("cannot read {}: {}", path, damage->text)};
    const std::unique_ptr<void, void (*)(void*)> image(sqlite3_serialize(get(), "main", &size, 0),
                                                       &sqlite3_free);
    const Error out_of_memory{"cannot copy " + path + ": out of memory"};
    if (!image)
        return out_of_memory;
    try {
        return Bytes(static_cast<const char*>(image.get()), static_cast<std::size_t>(size));
    } catch (const std::bad_alloc&) {
        return out_of_memory;
    }
}

DbFault Database::fault() const {
    if (db_ == nullptr)
        return {DbFault::Kind::Disk, "out of memory"};
    const int code = sqlite3_extended_errcode(db_.get());
    // SQLite succeeded, so the data that it returned must have been invalid.
    if (is_success(code))
        return {DbFault::Kind::Damaged, "it contains invalid data"};
    DbFault fault{kind_of(code), sqlite3_errmsg(db_.get())};
    const int error = sqlite3_system_errno(db_.get());
    if (error == 0 || fault.kind != DbFault::Kind::Disk)
        return fault;
    // If SQLite cannot create a file, it tries to read it, and reports only that second error.
    fault.text += error == ENOENT && lacks_inodes(path_)
                      ? " (the disk has no free inodes: see df -i)"
                      : " (" + std::generic_category().message(error) + ")";
    return fault;
}

std::optional<bool> has_table(const Database& db, BytesView name) {
    // Parameters are bound as blobs, which equal no text.
    Statement table(db.get(), "SELECT 1 FROM sqlite_schema WHERE name = CAST(?1 AS TEXT)");
    const bool exists = table.bind(1, name).step();
    return table.failed() ? std::nullopt : std::optional(exists);
}

std::optional<DbFault> read_version(const Database& db, std::int64_t max_version,
                                    std::int64_t& version) {
    Statement statement(db.get(), "PRAGMA user_version");
    if (!statement.step())
        return db.fault();
    version = statement.number(0);
    if (version > max_version) {
        return DbFault{
            DbFault::Kind::Newer,
            fmt::format("its schema is version {}, but this musterd supports up to version {}",
                        version, max_version)};
    }
    return std::nullopt;
}

std::optional<DbFault> check_pages(const Database& db) {
    Statement check(db.get(), "PRAGMA quick_check(1)");
    if (!check.step())
        return db.fault();
    const BytesView found = check.bytes(0);
    if (found == "ok")
        return std::nullopt;
    // Skip the first line, which only names the database.
    return DbFault{DbFault::Kind::Damaged, std::string(found.substr(found.rfind('\n') + 1))};
}

bool is_blank(const std::string& path) {
    struct stat file{};
    if (::stat(path.c_str(), &file) != 0)
        return false;
    if (file.st_size == 0)
        return true;
    Database db;
    std::int64_t version = 0;
    return !db.open(path, Database::Mode::Read) && !read_version(db, 0, version);
}

std::string set_aside(const std::string& path) {
    std::string new_path = path + ".damaged-" + std::to_string(std::time(nullptr));
    for (const char* const suffix : {"", "-wal", "-journal"})
        (void)std::rename((path + suffix).c_str(), (new_path + suffix).c_str());
    return new_path;
}

}  // namespace muster::store
