#include "agent/store/state_db.h"

#include <sys/stat.h>

#include <system_error>
#include <utility>

#include "agent/cluster/coordinates/coordinate.h"
#include "agent/store/sqlite.h"
#include "agent/store/state_rows.h"

namespace muster::store {

struct StateDb::Connection {
    Database db;
};

namespace {

// The write-ahead log is checkpointed at about 400 KiB.
constexpr char settings[] =
    "PRAGMA journal_mode = WAL;"
    "PRAGMA synchronous = NORMAL;"
    "PRAGMA wal_autocheckpoint = 100;"
    "PRAGMA cache_size = -256;"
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
    return Error{"cannot write " + path + ": " + fault.text};
}

}  // namespace

StateDb::StateDb(std::string path) : path_(std::move(path)) {}
StateDb::~StateDb() = default;

Result<StateDb::Opened> StateDb::open(const std::string& path, std::int64_t wall_offset) {
    Opened out;
    out.db.reset(new StateDb(path));
    std::optional<DbFault> fault;
    for (int attempt = 0; attempt < 2; ++attempt) {
        auto connection = std::make_unique<Connection>();
        fault = open_database(connection->db, path, Database::Mode::Write);
        if (!fault)
            fault = read_snapshot(connection->db, wall_offset, out.snapshot);
        if (!fault) {
            out.db->connection_ = std::move(connection);
            return out;
        }
        if (fault->kind == DbFault::Kind::Newer) {
            return Error{"cannot use " + path + ": " + fault->text +
                         " (run the musterd version that wrote it, or use a different --data-dir)"};
        }
        out.snapshot = {};
        if (fault->kind == DbFault::Kind::Disk)
            break;
        connection.reset();
        out.warnings.push_back(path + " is damaged (" + fault->text + "): moved to " +
                               set_aside(path) + "; starting without the saved state");
    }
    out.failure = cannot_write(path, *fault);
    Database read_only;
    if (open_database(read_only, path, Database::Mode::Read) ||
        read_snapshot(read_only, wall_offset, out.snapshot))
        out.snapshot = {};
    return out;
}

std::optional<Error> StateDb::save(const SnapshotDelta& delta) {
    std::optional<DbFault> fault;
    if (!connection_) {
        connection_ = std::make_unique<Connection>();
        fault = open_database(connection_->db, path_, Database::Mode::Write);
    }
    if (!fault)
        fault = write_delta(connection_->db, delta);
    if (!fault)
        return std::nullopt;
    // The connection's state is unknown, so the next save opens a new one.
    connection_.reset();
    if (fault->kind == DbFault::Kind::Damaged) {
        return Error{path_ + " is damaged (" + fault->text + "): moved to " + set_aside(path_) +
                     "; a new file will be created"};
    }
    return cannot_write(path_, *fault);
}

}  // namespace muster::store
