#include "agent/storage/store/event_rows.h"

#include <cstdint>

#include "swim/base/byte_order.h"

namespace muster::store {

namespace {

// `data` is a sequence of 64-bit big-endian words. The first four are SavedEvents::clock, oldest,
// counted and missed. Each digest follows as its time and its hash.
constexpr std::size_t word_size = 8;
constexpr std::size_t header_words = 4;

Bytes encode_seen_events(const cluster::SavedEvents& events) {
    Bytes data;
    const auto append = [&data](std::uint64_t word) { append_big_endian(word, word_size, data); };
    for (const std::uint64_t word : {events.clock, events.oldest, events.counted, events.missed})
        append(word);
    for (const cluster::EventDigest& digest : events.digests) {
        append(digest.ltime);
        append(digest.hash);
    }
    return data;
}

std::optional<cluster::SavedEvents> decode_seen_events(BytesView data) {
    if (data.size() < header_words * word_size || data.size() % (2 * word_size) != 0)
        return std::nullopt;
    const auto take = [&data] { return take_big_endian(word_size, data); };
    // A braced list is evaluated from left to right.
    cluster::SavedEvents events{take(), take(), take(), take(), {}};
    while (!data.empty())
        events.digests.push_back({take(), take()});
    if (events.oldest > events.clock)
        return std::nullopt;
    return events;
}

}  // namespace

bool read_seen_events(Database& db, Snapshot& snapshot) {
    if (const auto exists = has_table(db, "seen_events"); exists != true)
        return exists.has_value();
    Statement row(db.get(), "SELECT data FROM seen_events WHERE event_time = ?1");
    if (row.bind(1, static_cast<std::int64_t>(snapshot.clocks.event)).step())
        snapshot.events = decode_seen_events(row.bytes(0));
    return !row.failed();
}

bool write_seen_events(Database& db, const Snapshot& snapshot) {
    if (!db.run("CREATE TABLE IF NOT EXISTS seen_events (id INTEGER PRIMARY KEY CHECK (id = 1),"
                " event_time INTEGER NOT NULL, data BLOB NOT NULL)")) {
        return false;
    }
    if (!snapshot.events)
        return db.run("DELETE FROM seen_events");
    const Bytes data = encode_seen_events(*snapshot.events);
    // Most writes are about members, and must not rewrite this row's pages.
    Statement row(db.get(),
                  "INSERT INTO seen_events (id, event_time, data) VALUES (1, ?1, ?2)"
                  " ON CONFLICT (id) DO UPDATE SET event_time = ?1, data = ?2"
                  " WHERE event_time != ?1 OR data != ?2");
    return row.bind(1, static_cast<std::int64_t>(snapshot.clocks.event)).bind(2, data).run();
}

}  // namespace muster::store
