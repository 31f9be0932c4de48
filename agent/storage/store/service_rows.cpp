#include "agent/storage/store/service_rows.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

#include "agent/features/services/check.h"
#include "swim/base/integers.h"

namespace muster::store {

namespace {

using services::CheckKind;
using services::SavedInstance;

// Times are nanoseconds since the host booted.
constexpr char service_schema[] =
    "CREATE TABLE IF NOT EXISTS service_state (id INTEGER PRIMARY KEY CHECK (id = 1),"
    " incarnation INTEGER NOT NULL, boot_id BLOB NOT NULL, counter INTEGER NOT NULL,"
    " stopped_at INTEGER NOT NULL);"
    "CREATE TABLE IF NOT EXISTS service_checks (tag BLOB NOT NULL, value BLOB NOT NULL,"
    " kind BLOB NOT NULL, uid INTEGER NOT NULL, declared INTEGER NOT NULL,"
    " checked_at INTEGER NOT NULL, output BLOB NOT NULL, failures INTEGER NOT NULL,"
    " failed_at INTEGER NOT NULL, up_since INTEGER NOT NULL, damped INTEGER NOT NULL);"
    // Released versions need exactly the columns above. `record` is a rowid of service_checks.
    "CREATE TABLE IF NOT EXISTS service_details (record INTEGER NOT NULL, field BLOB NOT NULL,"
    " key BLOB NOT NULL, value BLOB NOT NULL)";
constexpr std::int64_t no_value = -1;
constexpr std::int64_t max_saved_checks = services::max_instances * services::max_checks;

std::int64_t boot_time_column(std::optional<TimePoint> time) {
    return time ? time->time_since_epoch().count() : no_value;
}

std::optional<TimePoint> boot_time_of(std::int64_t column) {
    return column < 0 ? std::nullopt : std::optional(TimePoint(Duration(column)));
}

template <class T>
std::optional<T> unsigned_of(std::int64_t column) {
    return std::in_range<T>(column) ? std::optional(static_cast<T>(column)) : std::nullopt;
}

std::optional<CheckKind> check_kind_of(BytesView text) {
    using enum CheckKind;
    for (const CheckKind kind : {Tcp, Http, Command, Ttl, Attached, None})
        if (text == services::to_string(kind))
            return kind;
    return std::nullopt;
}

bool read_checks(Database& db, std::map<std::int64_t, SavedInstance>& records) {
    Statement row(db.get(),
                  "SELECT tag, value, kind, uid, declared, checked_at, output, failures,"
                  " failed_at, up_since, damped, rowid FROM service_checks LIMIT ?1");
    row.bind(1, max_saved_checks);
    while (row.step()) {
        const auto tag = cluster::parse_service_tag(row.bytes(0), row.bytes(1));
        const auto kind = check_kind_of(row.bytes(2));
        const auto failures = unsigned_of<std::uint32_t>(row.number(7));
        const auto failed_at = boot_time_of(row.number(8));
        const auto up_since = boot_time_of(row.number(9));
        if (!tag || !kind || !failures || !failed_at || !up_since)
            continue;
        records[row.number(11)] = {
            .tag = *tag,
            .check = kind,
            .uid = unsigned_of<std::uint32_t>(row.number(3)),
            .declared = row.number(4) != 0,
            .checked_at = boot_time_of(row.number(5)),
            .output = Bytes(row.bytes(6).substr(0, services::max_output_size)),
            .series = {*failures, *failed_at, *up_since, row.number(10) != 0}};
    }
    return !row.failed();
}

void apply_detail(SavedInstance& record, BytesView field, BytesView key, BytesView value) {
    if (field == "check")
        record.check_id = value;
    else if (field == "pid")
        record.pid = leading_integer<std::int32_t>(value).value_or(0);
    else if (field == "host")
        record.description.host = value;
    else if (field == "tag")
        record.description.tags.emplace_back(value);
    else if (field == "meta")
        record.description.meta.emplace(key, value);
}

// Reads a row about what an operator has done to an instance.
void apply_override(services::SavedState& state, BytesView field, BytesView key, BytesView value) {
    const auto name = services::InstanceName::parse(field == "drain" ? value : key);
    if (!name)
        return;
    if (field == "drain" && state.drained.size() < services::max_drains)
        state.drained.push_back(*name);
    else if (field == "drain-end")
        state.drain_ends[*name] = leading_integer<std::int64_t>(value).value_or(0);
    else if (field == "added-tag")
        state.tag_edits[*name].added.emplace_back(value);
    else if (field == "removed-tag")
        state.tag_edits[*name].removed.emplace_back(value);
}

// Ignores the details if an older version, which does not update them, has written the checks.
bool read_details(Database& db, const Snapshot& snapshot,
                  std::map<std::int64_t, SavedInstance>& records, services::SavedState& state) {
    if (const auto exists = has_table(db, "service_details"); exists != true)
        return exists.has_value();
    Statement row(db.get(), "SELECT record, field, key, value FROM service_details ORDER BY rowid");
    if (!row.step() || row.bytes(3) != std::to_string(snapshot.incarnation))
        return !row.failed();
    while (row.step())
        if (row.number(0) == 0)
            apply_override(state, row.bytes(1), row.bytes(2), row.bytes(3));
        else if (const auto found = records.find(row.number(0)); found != records.end())
            apply_detail(found->second, row.bytes(1), row.bytes(2), row.bytes(3));
    return !row.failed();
}

bool write_details(Database& db, const Snapshot& snapshot) {
    const services::SavedState& state = *snapshot.checks;
    bool ok = db.run("DELETE FROM service_details WHERE rowid IS NOT NULL");
    if (state.instances.empty() && state.drained.empty() && state.tag_edits.empty())
        return ok;
    Statement row(db.get(), "INSERT INTO service_details VALUES (?1, ?2, ?3, ?4)");
    std::int64_t record = 0;
    const auto add = [&](BytesView field, BytesView key, BytesView value) {
        ok = ok && row.bind(1, record).bind(2, field).bind(3, key).bind(4, value).run();
    };
    add("incarnation", "", std::to_string(snapshot.incarnation));
    for (const services::InstanceName& name : state.drained)
        add("drain", "", name.to_string());
    for (const auto& [name, end] : state.drain_ends)
        add("drain-end", name.to_string(), std::to_string(end));
    for (const auto& [name, edits] : state.tag_edits) {
        for (const Bytes& tag : edits.added)
            add("added-tag", name.to_string(), tag);
        for (const Bytes& tag : edits.removed)
            add("removed-tag", name.to_string(), tag);
    }
    for (const SavedInstance& each : state.instances) {
        ++record;  // the rowids of an emptied table start at 1
        add("check", "", each.check_id);
        if (each.pid != 0)
            add("pid", "", std::to_string(each.pid));
        if (!each.description.host.empty())
            add("host", "", each.description.host);
        for (const Bytes& tag : each.description.tags)
            add("tag", "", tag);
        for (const auto& [key, value] : each.description.meta)
            add("meta", key, value);
    }
    return ok;
}

bool write_checks(Database& db, const std::vector<SavedInstance>& instances) {
    // Without a WHERE clause, SQLite rewrites the table's page even if it is empty.
    if (!db.run("DELETE FROM service_checks WHERE rowid IS NOT NULL"))
        return false;
    Statement row(
        db.get(),
        "INSERT INTO service_checks VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11)");
    return std::ranges::all_of(instances, [&row](const SavedInstance& each) {
        const Bytes tag = each.tag.name.tag_name();
        const Bytes value = each.tag.value();
        row.bind(1, tag).bind(2, value);
        row.bind(3, BytesView(each.check ? services::to_string(*each.check) : ""));
        row.bind(4, each.uid ? *each.uid : no_value).bind(5, each.declared ? 1 : 0);
        row.bind(6, boot_time_column(each.checked_at)).bind(7, each.output);
        row.bind(8, each.series.failures).bind(9, boot_time_column(each.series.failed_at));
        row.bind(10, boot_time_column(each.series.up_since)).bind(11, each.series.damped ? 1 : 0);
        return row.run();
    });
}

}  // namespace

bool read_services(Database& db, Snapshot& snapshot) {
    for (const char* const table : {"service_state", "service_checks"})
        if (const auto exists = has_table(db, table); exists != true)
            return exists.has_value();
    Statement row(db.get(),
                  "SELECT boot_id, counter, stopped_at FROM service_state WHERE incarnation = ?1");
    if (!row.bind(1, snapshot.incarnation).step())
        return !row.failed();
    snapshot.service_counter = unsigned_of<std::uint8_t>(row.number(1));
    snapshot.checks = services::SavedState{Bytes(row.bytes(0)), boot_time_of(row.number(2))};
    std::map<std::int64_t, SavedInstance> records;
    if (!read_checks(db, records) || !read_details(db, snapshot, records, *snapshot.checks))
        return false;
    for (auto& [id, record] : records)
        if (services::validate(record.description))
            snapshot.checks->instances.push_back(std::move(record));
    return true;
}

bool write_services(Database& db, const Snapshot& snapshot) {
    if (!db.run(service_schema))
        return false;
    if (!snapshot.checks)
        return db.run("DELETE FROM service_state WHERE id = 1");
    // Most writes are about members, and must not rewrite this row's page.
    Statement row(db.get(),
                  "INSERT INTO service_state VALUES (1, ?1, ?2, ?3, ?4) ON CONFLICT (id) DO UPDATE"
                  " SET (incarnation, boot_id, counter, stopped_at) = (?1, ?2, ?3, ?4)"
                  " WHERE (incarnation, boot_id, counter, stopped_at) != (?1, ?2, ?3, ?4)");
    row.bind(1, snapshot.incarnation).bind(2, snapshot.checks->boot_id);
    row.bind(3, snapshot.service_counter ? *snapshot.service_counter : no_value);
    row.bind(4, boot_time_column(snapshot.checks->stopped_at));
    return row.run() && write_checks(db, snapshot.checks->instances) && write_details(db, snapshot);
}

}  // namespace muster::store
