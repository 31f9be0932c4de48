#include "agent/storage/store/state_db.h"

#include <fmt/format.h>
#include <sqlite3.h>
#include <sys/stat.h>

#include <system_error>

#include "agent/core/cluster/coordinates/coordinate.h"
#include "agent/storage/store/marker.h"
#include "agent/storage/store/sqlite.h"
#include "agent/storage/store/state_rows.h"

namespace muster::store {

struct StateDb::Connection {
    Database db;
};

namespace {

// The page cache is released after a write of more members than this.
constexpr std::size_t large_delta = 64;

// The write-ahead log is checkpointed at about 400 KiB.
constexpr char settings[] =
    "PRAGMA journal_mode = WAL;"
    "PRAGMA synchronous = NORMAL;"
    "PRAGMA wal_autocheckpoint = 100;"
    "PRAGMA cache_size = -64;"
    "PRAGMA trusted_schema = OFF;";

// Opens and checks the file. Mode::Write also migrates it, while Mode::Read changes nothing.
std::optional<DbFault> open_database(Database& db, const std::string& path, Database::Mode mode) {
    if (auto fault = db.open(path, mode))
        return fault;
    std::int64_t version = 0;
    if (auto fault = read_version(db, state_version, version))
        return fault;
    if (mode == Database::Mode::Write && !db.run(settings))
        return db.fault();
    if (auto fault = check_pages(db))
        return fault;
    return mode == Database::Mode::Write ? migrate(db, static_cast<int>(version)) : std::nullopt;
}

Error cannot_write(const std::string& path, const DbFault& fault) {
    return Error{fmt::format("cannot write {}: {}", path, fault.text)};
}

}  // namespace

StateDb::StateDb(std::string path) : path_(std::move(path)) {}
StateDb::~StateDb() = default;

Result<StateDb::Opened> StateDb::open(const std::string& path, std::int64_t wall_offset) {
    Opened out;
    out.db.reset(new StateDb(path));
    const bool was_blank = is_blank(path);
    const bool had_state = !was_blank && may_exist(path);
    if (was_blank)
        out.warnings.push_back(path + " is empty; starting without the saved state");
    std::unique_ptr<Connection>& connection = out.db->connection_;
    const auto load = [&](Database::Mode mode) {
        return try_twice([&] {
            connection = std::make_unique<Connection>();
            std::optional<DbFault> fault = open_database(connection->db, path, mode);
            if (!fault)
                fault = read_snapshot(connection->db, wall_offset, out.snapshot);
            if (fault) {
                connection.reset();
                out.snapshot = {};
            }
            return fault;
        });
    };
    std::optional<DbFault> fault = load(Database::Mode::Write);
    if (fault && fault->kind == DbFault::Kind::Damaged) {
        out.warnings.push_back(
            fmt::format("{} is damaged ({}): moved to {}; starting without the saved state", path,
                        fault->text, set_aside(path)));
        fault = load(Database::Mode::Write);
    }
    if (!fault)
        return out;
    if (fault->kind == DbFault::Kind::Newer) {
        return Error{
            fmt::format("cannot use {}: {} (run the musterd version that wrote it, or use a "
                        "different --data-dir)",
                        path, fault->text)};
    }
    out.failure = cannot_write(path, *fault);
    fault = load(Database::Mode::Read);
    connection.reset();
    if (fault && had_state && out.warnings.empty()) {
        out.warnings.push_back(
            fmt::format("cannot read {}: {}; starting without the saved state", path, fault->text));
    }
    return out;
}

std::optional<DbFault> StateDb::write(const SnapshotDelta& delta) {
    std::optional<DbFault> fault;
    if (!connection_) {
        connection_ = std::make_unique<Connection>();
        fault = open_database(connection_->db, path_, Database::Mode::Write);
    }
    if (!fault)
        fault = write_delta(connection_->db, delta);
    // The connection's state is unknown, so the next write opens a new one.
    if (fault)
        connection_.reset();
    else if (delta.state.members.size() > large_delta)
        sqlite3_db_release_memory(connection_->db.get());
    return fault;
}

Result<void> StateDb::save(const SnapshotDelta& delta) {
    const std::optional<DbFault> fault = try_twice([&] { return write(delta); });
    if (!fault)
        return {};
    if (fault->kind == DbFault::Kind::Damaged) {
        was_set_aside_ = true;
        return Error{fmt::format("{} is damaged ({}): moved to {}; a new file will be created",
                                 path_, fault->text, set_aside(path_))};
    }
    return cannot_write(path_, *fault);
}

Result<Bytes> StateDb::copy() {
    if (connection_)
        return connection_->db.copy(path_);
    // Writes are failing, but the file has the last one that succeeded.
    Database db;
    if (const auto fault = open_database(db, path_, Database::Mode::Read))
        return Error{fmt::format("cannot read {}: {}", path_, fault->text)};
    return db.copy(path_);
}

// synchronous=FULL would not do: a commit that changes no page does not sync the earlier ones.
Result<void> StateDb::sync() {
    sqlite3_file* wal = nullptr;
    int code = sqlite3_file_control(connection_->db.get(), "main", SQLITE_FCNTL_JOURNAL_POINTER,
                                    static_cast<void*>(&wal));
    if (code == SQLITE_OK && wal != nullptr && wal->pMethods != nullptr)
        code = wal->pMethods->xSync(wal, SQLITE_SYNC_NORMAL);
    if (code == SQLITE_OK)
        return {};
    connection_.reset();
    return cannot_write(path_, {DbFault::Kind::Disk, sqlite3_errstr(code)});
}

}  // namespace muster::store
