#include "agent/storage/store/state_rows.h"

#include <array>
#include <limits>

#include "agent/core/cluster/coordinates/coordinate.h"
#include "agent/core/cluster/membership/status.h"
#include "agent/storage/store/blob_rows.h"
#include "agent/storage/store/event_rows.h"
#include "agent/storage/store/last_term_row.h"
#include "agent/storage/store/majority_rows.h"
#include "agent/storage/store/registration_rows.h"
#include "agent/storage/store/service_rows.h"

namespace muster::store {

namespace {

using cluster::SavedMember;
using cluster::Status;

// Limits for reading. A file that an agent wrote never exceeds them.
constexpr std::int64_t max_members = 200000;
constexpr std::size_t max_name = 65536;
constexpr std::size_t max_meta = 512;

// Names and tags are arbitrary bytes, stored as BLOBs. Read them with CAST(name AS TEXT).
constexpr char schema_1[] =
    "CREATE TABLE self ("
    " id INTEGER PRIMARY KEY CHECK (id = 1),"
    " name BLOB NOT NULL, ip BLOB NOT NULL, port INTEGER NOT NULL, incarnation INTEGER NOT NULL,"
    " has_left INTEGER NOT NULL,"
    " member_time INTEGER NOT NULL, event_time INTEGER NOT NULL, query_time INTEGER NOT NULL,"
    " coordinate BLOB NOT NULL);"
    "CREATE TABLE live_tags (key BLOB PRIMARY KEY, value BLOB NOT NULL) WITHOUT ROWID;"
    "CREATE TABLE members ("
    " name BLOB PRIMARY KEY, ip BLOB NOT NULL, port INTEGER NOT NULL, meta BLOB NOT NULL,"
    " versions BLOB NOT NULL, status BLOB NOT NULL, status_time INTEGER NOT NULL,"
    " incarnation INTEGER NOT NULL, since INTEGER NOT NULL) WITHOUT ROWID;"
    "PRAGMA user_version = 1;";
// drained_until is null if the agent is not drained, a wall time, or end_of_time for no expiry.
constexpr char schema_2[] =
    "ALTER TABLE self ADD COLUMN drained_until INTEGER;"
    "PRAGMA user_version = 2;";
constexpr std::int64_t end_of_time = std::numeric_limits<std::int64_t>::max();

// SQLite's integers are signed. The conversion preserves all 64 bits.
std::int64_t to_column(std::uint64_t time) {
    return static_cast<std::int64_t>(time);
}

cluster::LamportTime time_of(std::int64_t column) {
    return static_cast<cluster::LamportTime>(column);
}

std::optional<Endpoint> endpoint_of(BytesView ip, std::int64_t port) {
    if (port < 0 || port > std::numeric_limits<std::uint16_t>::max())
        return std::nullopt;
    return Endpoint::from_bytes(ip, static_cast<std::uint16_t>(port));
}

std::optional<std::uint32_t> incarnation_of(std::int64_t column) {
    if (column < 0 || column > std::numeric_limits<std::uint32_t>::max())
        return std::nullopt;
    return static_cast<std::uint32_t>(column);
}

Status status_of(BytesView text) {
    for (const Status status : {Status::Alive, Status::Leaving, Status::Left, Status::Failed})
        if (text == cluster::to_string(status))
            return status;
    return Status::None;
}

bool read_self(Database& db, std::int64_t wall_offset, Snapshot& snapshot) {
    Statement row(db.get(),
                  "SELECT name, ip, port, incarnation, has_left, member_time, event_time,"
                  " query_time, coordinate, drained_until IS NOT NULL, drained_until"
                  " FROM self WHERE id = 1");
    if (!row.step())
        return !row.failed();
    const auto endpoint = endpoint_of(row.bytes(1), row.number(2));
    const auto incarnation = incarnation_of(row.number(3));
    const BytesView name = row.bytes(0);
    if (endpoint && incarnation && !name.empty() && name.size() <= max_name) {
        snapshot.name = name;
        snapshot.advertise = *endpoint;
        snapshot.incarnation = *incarnation;
        snapshot.left = row.number(4) != 0;
        snapshot.clocks = {time_of(row.number(5)), time_of(row.number(6)), time_of(row.number(7))};
        snapshot.coordinate = cluster::decode_ack_payload(row.bytes(8));
        std::int64_t until = 0;
        if (row.number(9) != 0 && row.number(10) == end_of_time)
            snapshot.drained_until = never;
        else if (row.number(9) != 0 && !__builtin_sub_overflow(row.number(10), wall_offset, &until))
            snapshot.drained_until = TimePoint(Duration(until));
    }
    return true;
}

bool read_live_tags(Database& db, Snapshot& snapshot) {
    Statement row(db.get(), "SELECT key, value FROM live_tags");
    while (row.step() && snapshot.live_tags.size() < max_meta)
        snapshot.live_tags.emplace(row.bytes(0), row.bytes(1));
    return !row.failed();
}

bool read_members(Database& db, std::int64_t wall_offset, Snapshot& snapshot) {
    Statement row(db.get(),
                  "SELECT name, ip, port, meta, versions, status, status_time, incarnation, since"
                  " FROM members LIMIT ?1");
    row.bind(1, max_members);
    while (row.step()) {
        const auto endpoint = endpoint_of(row.bytes(1), row.number(2));
        const auto incarnation = incarnation_of(row.number(7));
        const Status status = status_of(row.bytes(5));
        const BytesView name = row.bytes(0);
        const BytesView meta = row.bytes(3);
        if (!endpoint || !incarnation || status == Status::None || name.empty() ||
            name.size() > max_name || meta.size() > max_meta) {
            continue;
        }
        SavedMember member;
        member.name = name;
        member.endpoint = *endpoint;
        member.meta = meta;
        member.versions = swim::Versions::from_bytes(row.bytes(4));
        member.status = status;
        member.status_ltime = time_of(row.number(6));
        member.incarnation = *incarnation;
        std::int64_t since = 0;
        if (!__builtin_sub_overflow(row.number(8), wall_offset, &since))
            member.since = TimePoint(Duration(since));
        snapshot.members.push_back(std::move(member));
    }
    return !row.failed();
}

bool write_self(Database& db, const SnapshotDelta& delta) {
    const Snapshot& snapshot = delta.state;
    Bytes coordinate;
    if (snapshot.coordinate)
        cluster::encode_ack_payload(*snapshot.coordinate, coordinate);
    Statement row(db.get(),
                  "INSERT OR REPLACE INTO self (id, name, ip, port, incarnation, has_left,"
                  " member_time, event_time, query_time, coordinate, drained_until)"
                  " VALUES (1, ?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10)");
    row.bind(1, snapshot.name).bind(2, snapshot.advertise.ip()).bind(3, snapshot.advertise.port());
    row.bind(4, snapshot.incarnation).bind(5, snapshot.left ? 1 : 0);
    row.bind(6, to_column(snapshot.clocks.member)).bind(7, to_column(snapshot.clocks.event));
    row.bind(8, to_column(snapshot.clocks.query)).bind(9, coordinate);
    std::int64_t until = end_of_time;
    if (snapshot.drained_until && *snapshot.drained_until != never &&
        !__builtin_add_overflow(snapshot.drained_until->time_since_epoch().count(),
                                delta.wall_offset, &until)) {
        row.bind(10, until);
    } else if (snapshot.drained_until) {
        row.bind(10, end_of_time);
    }
    return row.run();
}

bool write_live_tags(Database& db, const cluster::Tags& tags) {
    if (!db.run("DELETE FROM live_tags"))
        return false;
    Statement row(db.get(), "INSERT INTO live_tags (key, value) VALUES (?1, ?2)");
    for (const auto& [key, value] : tags)
        if (!row.bind(1, key).bind(2, value).run())
            return false;
    return true;
}

bool write_members(Database& db, const SnapshotDelta& delta) {
    if (delta.full && !db.run("DELETE FROM members"))
        return false;
    Statement remove(db.get(), "DELETE FROM members WHERE name = ?1");
    for (const Bytes& name : delta.forgotten)
        if (!remove.bind(1, name).run())
            return false;
    Statement row(db.get(),
                  "INSERT OR REPLACE INTO members (name, ip, port, meta, versions, status,"
                  " status_time, incarnation, since)"
                  " VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)");
    for (const SavedMember& member : delta.state.members) {
        const std::array<char, 6> versions = member.versions.to_bytes();
        row.bind(1, member.name).bind(2, member.endpoint.ip()).bind(3, member.endpoint.port());
        row.bind(4, member.meta).bind(5, BytesView(versions.data(), versions.size()));
        row.bind(6, BytesView(cluster::to_string(member.status)));
        row.bind(7, to_column(member.status_ltime)).bind(8, member.incarnation);
        std::int64_t since = 0;
        if (__builtin_add_overflow(member.since.time_since_epoch().count(), delta.wall_offset,
                                   &since)) {
            since = 0;
        }
        row.bind(9, since);
        if (!row.run())
            return false;
    }
    return true;
}

}  // namespace

std::optional<DbFault> migrate(Database& db, int version) {
    if (version == state_version)
        return std::nullopt;
    Transaction transaction(db);
    if (!transaction || (version < 1 && !db.run(schema_1)) || !db.run(schema_2))
        return db.fault();
    if (!transaction.commit())
        return db.fault();
    return std::nullopt;
}

std::optional<DbFault> read_snapshot(Database& db, std::int64_t wall_offset, Snapshot& snapshot) {
    if (read_self(db, wall_offset, snapshot) && read_live_tags(db, snapshot) &&
        read_registrations(db, snapshot) && read_members(db, wall_offset, snapshot) &&
        read_last_term(db, snapshot) && read_seen_events(db, snapshot) &&
        read_services(db, snapshot) && read_blobs(db, snapshot) &&
        read_majority(db, wall_offset, snapshot)) {
        return std::nullopt;
    }
    return db.fault();
}

std::optional<DbFault> write_delta(Database& db, const SnapshotDelta& delta) {
    Transaction transaction(db);
    if (transaction && write_self(db, delta) && write_live_tags(db, delta.state.live_tags) &&
        write_registrations(db, delta.state) && write_members(db, delta) &&
        write_last_term(db, delta.state) && write_seen_events(db, delta.state) &&
        write_services(db, delta.state) && write_blobs(db, delta.state) &&
        write_majority(db, delta) && transaction.commit()) {
        return std::nullopt;
    }
    return db.fault();
}

}  // namespace muster::store
