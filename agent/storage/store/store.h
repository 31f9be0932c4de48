// Store owns the locked data directory and state.db. It reads once at startup. Writes run on a
// worker thread, so an fsync never delays an ack.
//
//     DIR/lock       the directory lock (data_dir.h)
//     DIR/state.db   the snapshot (state_db.h)
//
// The caller gives each write a ticket, and the `done` callback reports its result. The journal and
// election.state have their own worker threads.
//
// Thread safety: call all methods from one thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/node/snapshot.h"
#include "agent/platform/os/worker_thread.h"
#include "agent/storage/store/data_dir.h"
#include "swim/base/result.h"

namespace muster::store {

class StateDb;

class Store {
public:
    struct Opened;
    // Receives a write's result. `is_loss` is true if the write found state.db damaged and set it
    // aside.
    using Done =
        std::function<void(std::uint64_t ticket, const Result<void>& result, bool is_loss)>;

    // Locks `directory`, which must exist, and reads the snapshot. `done` is called on the store's
    // thread. On error, no stored state has changed.
    static Result<Opened> open(const std::string& directory, std::int64_t wall_offset, Done done);
    ~Store();

    // Queues a write. Returns false if the queue is full, in which case `done` is not called for
    // it. With `sync`, the write also survives a power failure.
    [[nodiscard]] bool save(std::uint64_t ticket, SnapshotDelta delta, bool sync = false);
    // Like save(), but stores the content of state.db in `image`.
    [[nodiscard]] bool copy(std::uint64_t ticket, std::shared_ptr<Bytes> image);
    // Waits up to `timeout` for all writes to finish. Returns true if they did.
    bool flush(Duration timeout) { return worker_.flush(timeout); }

private:
    Store(DataDir directory, std::unique_ptr<StateDb> state, Done done);

    // The directory is declared first so that its lock is released last. A stalled write keeps both
    // objects alive.
    std::shared_ptr<DataDir> directory_;
    std::shared_ptr<StateDb> state_;
    os::WorkerThread worker_;
};

struct Store::Opened {
    std::unique_ptr<Store> store;
    Snapshot snapshot;
    std::vector<std::string> warnings;  // human-readable: which state was lost
    std::optional<Error> failure;       // set if state.db is not writable now
};

}  // namespace muster::store
