// RAII wrappers for SQLite connections, statements and transactions, and a classification of its
// errors. Internal to agent/storage/store and agent/storage/journal.
//
// Thread safety: use a connection and its statements from one thread at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "swim/base/bytes.h"
#include "swim/base/result.h"

struct sqlite3;
struct sqlite3_stmt;

namespace muster::store {

// A database error, classified by how the caller should react.
struct DbFault {
    enum class Kind : std::uint8_t {
        Damaged,  // the file is corrupt, or muster did not write it
        Disk,     // the disk is full, read-only or failing; may be temporary
        Newer,    // a newer musterd wrote the schema
    };
    Kind kind = Kind::Disk;
    std::string text;
};

class Database;

// A prepared statement. Errors are sticky: step() keeps returning false and failed() returns true.
class Statement {
public:
    Statement(sqlite3* db, const char* sql);
    // Like the above, but caches the statement in `db` by its text. Use it for statements that
    // every batch runs, where preparing costs more than running.
    Statement(Database& db, const char* sql);

    // Binds a parameter, numbered from 1. `bytes` must stay valid until the next step().
    Statement& bind(int at, BytesView bytes);
    Statement& bind(int at, std::int64_t number);
    Statement& bind_null(int at);
    // Returns true if a row is available, or false at the end or on failure.
    bool step();
    // Runs to completion and resets for new parameters. Returns false on failure.
    bool run();
    bool failed() const;
    // Discards any remaining rows and resets for new parameters.
    void reset();

    BytesView bytes(int column) const;  // valid until the next step()
    std::int64_t number(int column) const;

private:
    friend class Database;
    struct Release {
        void operator()(sqlite3_stmt* statement) const;
        Database* cache_owner;  // null if the statement is not cached
    };
    std::unique_ptr<sqlite3_stmt, Release> statement_;
    int code_;
};

// A connection. REQUIRES: it is not moved while one of its cached statements is in use.
class Database {
public:
    Database() = default;
    Database(Database&&) noexcept = default;
    Database& operator=(Database&&) noexcept = default;

    enum class Mode : std::uint8_t {
        // Creates the file if needed and locks it exclusively. Shared access would need an extra
        // file, which a full disk has no room for. The data directory is locked anyway.
        Write,
        Read,  // reads the file and its log without changing them; works on a read-only disk
    };
    std::optional<DbFault> open(const std::string& path, Mode mode);
    sqlite3* get() const { return db_.get(); }

    // Runs SQL that has no parameters or results. Returns false on failure; see fault().
    bool run(const char* sql);
    // Returns the last error. If SQLite reported none, the caller must have found invalid contents,
    // and the result is Kind::Damaged.
    DbFault fault() const;
    // Returns the content of a file that has all commits and needs no log. Errors name `path`.
    // Fails if the database exceeds max_copy_size.
    Result<Bytes> copy(const std::string& path) const;

    static constexpr std::int64_t max_copy_size = std::int64_t{512} << 20U;

private:
    struct Close {
        void operator()(sqlite3* db) const;
    };
    friend class Statement;
    std::string path_;
    std::unique_ptr<sqlite3, Close> db_;
    std::vector<std::unique_ptr<sqlite3_stmt, Statement::Release>> cached_;  // idle statements
};

// A transaction that rolls back unless it is committed.
class Transaction {
public:
    explicit Transaction(Database& db) : db_(db), open_(Statement(db, "BEGIN IMMEDIATE").run()) {}
    ~Transaction() {
        if (open_)
            db_.run("ROLLBACK");
    }
    Transaction(const Transaction&) = delete;
    Transaction& operator=(const Transaction&) = delete;

    explicit operator bool() const { return open_; }
    bool commit() {
        if (!Statement(db_, "COMMIT").run())
            return false;
        open_ = false;
        return true;
    }

private:
    Database& db_;
    bool open_;
};

// Returns true if the table exists, or nullopt if the query fails. Tables outside the versioned
// schema are created on first use.
std::optional<bool> has_table(const Database& db, BytesView name);

// Reads the schema version (0 for an empty file). Fails with Kind::Newer if it is above
// `max_version`.
std::optional<DbFault> read_version(const Database& db, std::int64_t max_version,
                                    std::int64_t& version);

// Checks every page of the file. Writes alone would not detect damage in pages that they do not
// touch.
std::optional<DbFault> check_pages(const Database& db);

// Returns true if `path` exists but has no schema: it was truncated, or its only commits were in a
// log that is gone. SQLite would silently treat it as a new database.
bool is_blank(const std::string& path);

// Calls `attempt`, which must use a new connection, and once more if it fails. SQLite reports a
// read error (EIO) as corruption, so only a fault that repeats says anything about the file.
template <class Attempt>
std::optional<DbFault> try_twice(const Attempt& attempt) {
    return attempt() ? attempt() : std::nullopt;
}

// Renames a damaged database and its log, which may share the damage. Returns the new path.
std::string set_aside(const std::string& path);

}  // namespace muster::store
