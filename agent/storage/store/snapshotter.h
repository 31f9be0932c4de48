// Snapshotter saves the node's restart state (members, clocks, tags) to state.db.
//
// Writes run on the store's thread, one at a time and at most twice a second. A failed write is
// retried with backoff. A failed or stalled write is reported and never blocks gossip.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "agent/core/node/snapshot.h"
#include "agent/platform/os/clock.h"
#include "agent/storage/store/write_throttle.h"
#include "swim/base/notice.h"
#include "swim/base/result.h"

namespace muster {
class Node;
}

namespace muster::store {
class Store;
}

namespace muster::store {

class Snapshotter {
public:
    // Schedules a function on the event loop. Must be callable from any thread while the
    // Snapshotter exists.
    using Post = std::function<void(std::function<void()>)>;

    // Returns the earliest Lamport time of a user event that is not yet in the journal. A crash
    // could lose such events, so the saved event clock stays below this time.
    using UnwrittenLtimeFn = std::function<cluster::LamportTime()>;

    Snapshotter(os::Clock& clock, Post post, LogFn log, UnwrittenLtimeFn earliest_unwritten);
    ~Snapshotter();

    // Sets the callback that receives each loss of stored state, which is also logged. Call it
    // before open().
    void on_loss(std::function<void(const std::string& text)> lost) { lost_ = std::move(lost); }
    // Adds a callback that adds state that the node does not own to each snapshot.
    void on_write(std::function<void(Snapshot&)> complete) {
        completions_.push_back(std::move(complete));
    }
    // Locks `directory` and returns the saved snapshot. If `directory` is empty, nothing is
    // persisted. An error is fatal to startup. Call once.
    Result<Snapshot> open(const std::string& directory);

    // Schedules a write. Call when the node's restart state has changed.
    void mark_dirty(TimePoint now);
    // Like mark_dirty(), for a change that can wait for WriteThrottle::max_deferral.
    void defer(TimePoint now);
    // Like mark_dirty(), but the write is not throttled unless writes are failing.
    void expedite(TimePoint now);
    // Schedules a write of Snapshot::registrations. They may be large, so other writes omit them.
    void set_registrations(TimePoint now, std::vector<Bytes> registrations);
    TimePoint next_deadline() const { return std::min(throttle_.due(), write_deadline_); }
    // Starts a write if one is due, and detects a stalled write.
    void tick(TimePoint now, Node& node);
    // Calls `callback` once the node's current state is synced, or with an error if that write
    // fails. That write is not throttled. Calls it at once if nothing is persisted or a write has
    // stalled.
    void when_stored(TimePoint now, std::function<void(const Result<void>&)> callback);
    // Passes the content of state.db to `callback`, with all writes that have started.
    // REQUIRES: the state is persisted, and no copy is in progress.
    void copy(std::function<void(Result<Bytes>)> callback);
    // Writes the final state at shutdown, and waits for it with a timeout.
    void finish(Node& node);

    const std::string& directory() const { return directory_; }  // empty if nothing is persisted
    // Returns why writes are failing, or an empty string if they succeed.
    const std::string& last_error() const { return last_error_; }
    std::uint64_t writes() const { return writes_; }
    std::uint64_t failures() const { return failures_; }

    // A write that takes longer than this is reported as stalled.
    static constexpr Duration write_timeout = std::chrono::seconds(10);

private:
    void write(TimePoint now, Node& node);
    void on_done(std::uint64_t ticket, const Result<void>& result);
    void on_write_timeout();
    // Returns true if the current write has been reported as stalled.
    bool is_stalled() const { return throttle_.in_progress() && write_deadline_ == never; }
    std::int64_t wall_offset();

    os::Clock& clock_;
    const Post post_;
    const LogFn log_;
    const UnwrittenLtimeFn earliest_unwritten_;
    std::function<void(const std::string&)> lost_ = [](const std::string&) {};
    std::vector<std::function<void(Snapshot&)>> completions_;
    std::string directory_;
    WriteThrottle throttle_;
    TimePoint write_deadline_ = never;  // when the current write counts as stalled
    std::int64_t written_offset_ = 0;   // wall_offset() at the last write
    std::uint64_t last_ticket_ = 0;
    std::uint64_t writes_ = 0;
    std::uint64_t failures_ = 0;
    std::string last_error_;
    std::optional<std::vector<Bytes>> registrations_;
    bool registrations_changed_ = false;
    using Callbacks = std::vector<std::function<void(const Result<void>&)>>;
    Callbacks next_callbacks_;     // wait for the next write
    Callbacks current_callbacks_;  // wait for the write in progress
    std::function<void(const Result<void>&)> on_copied_;
    // The result of the last completed write. The store's thread sets it, so read it only after a
    // successful flush.
    Result<void> worker_result_;
    // Declared last so that it is destroyed first. Its thread calls into this object.
    std::unique_ptr<Store> store_;
};

}  // namespace muster::store
