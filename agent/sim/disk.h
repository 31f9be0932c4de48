// Disk simulates one host's disk: when writes complete, whether they succeed, and what survives a
// crash.
//
// The disk stores records by key, and a write replaces the record with the same key. Each write
// carries a ticket and completes once, as stored or failed, in the order of submission. World
// passes the completions to Node::stored() and Node::store_failed(). A node waits for a write only
// where it gates its own output on the completion.
//
// When the process exits, all writes that completed as stored survive, and so does a random prefix
// of the pending writes. An unacknowledged write can therefore be on the disk. If the machine
// crashes, a disk that lies also loses a random suffix of the writes that it acknowledged since the
// last flush.
//
// Disk has no timer. It returns due times, and World calls advance() at those times.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "swim/base/bytes.h"
#include "swim/base/random.h"
#include "swim/base/time.h"

namespace muster::sim {

// The behaviour of a disk. A new delay applies from the next write that starts.
struct DiskHealth {
    Duration delay_min = std::chrono::microseconds(200);
    Duration delay_mean = std::chrono::milliseconds(2);  // at least delay_min
    double failure = 0;                                  // probability that a write fails
    std::size_t capacity = SIZE_MAX;  // bytes of keys and values; writes beyond it fail
    bool stuck = false;               // no write completes
    bool lies = false;                // acknowledges writes before they are durable
};

struct DiskWrite {
    std::uint64_t ticket = 0;
    Bytes key;
    Bytes value;
};

class Disk {
public:
    using Records = std::map<Bytes, Bytes>;

    // The time at which the caller must call advance(). nullopt if the call started no write,
    // because none can start or one is already in progress.
    using Due = std::optional<TimePoint>;

    [[nodiscard]] Due write(TimePoint now, DiskWrite&& record, Random& random);
    [[nodiscard]] Due set_health(TimePoint now, const DiskHealth& health, Random& random);
    const DiskHealth& health() const { return health_; }

    struct Completion {
        std::uint64_t ticket = 0;
        bool stored = false;
        Due next;
    };
    // Completes the write in progress. Returns nullopt if the disk has become stuck since it
    // started.
    std::optional<Completion> advance(TimePoint now, Random& random);

    // Simulates the exit of the process. Pending writes never complete.
    void abandon(Random& random);
    // Simulates a crash of the machine.
    void crash(Random& random);
    // Makes all acknowledged writes durable. Only matters for a disk that lies.
    void flush() { unsynced_.clear(); }
    // Replaces the content. REQUIRES: no write is pending.
    void replace(Records records) {
        records_ = std::move(records);
        flush();
    }

    // Returns whether a background write, which is not stored among the records, would succeed now.
    bool accepts_write(Random& random) const;

    // Returns what a process that starts now would read.
    const Records& records() const { return records_; }
    std::size_t pending_writes() const { return queue_.size(); }

private:
    Due start_next(TimePoint now, Random& random);
    bool write_succeeds(const DiskWrite& record, Random& random) const;
    bool fits(const DiskWrite& record) const;
    void put(DiskWrite&& record);

    DiskHealth health_;
    Records records_;
    std::deque<DiskWrite> queue_;  // the first is in progress, unless the disk is stuck
    bool writing_ = false;
    // The previous value of a key that a lying disk has overwritten. `unsynced_` holds them oldest
    // first.
    struct UndoRecord {
        Bytes key;
        std::optional<Bytes> value;
    };
    std::deque<UndoRecord> unsynced_;
};

}  // namespace muster::sim
