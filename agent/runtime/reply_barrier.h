// ReplyBarrier delays the reply to a command until its effect is on disk or visible.
//
// It serves the commands that act on the cluster. Those must work on a failing disk, and a client
// that saw an error would repeat them. So a wait never fails: it ends when the write does, or after
// `max_wait`. No command waits while an earlier write is overdue.
//
// Thread safety: call all methods on the event loop's thread. Callbacks may run before they return.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "agent/runtime/event_loop.h"
#include "agent/storage/journal/journal.h"
#include "agent/storage/store/snapshotter.h"

namespace muster {

class ReplyBarrier {
public:
    using Reply = std::function<void()>;

    static constexpr Duration max_wait = std::chrono::seconds(1);

    ReplyBarrier(const EventLoop& loop, store::Snapshotter& snapshotter, journal::Journal& journal)
        : loop_(loop), snapshotter_(snapshotter), journal_(journal) {}

    void after_snapshot(Reply reply);
    void after_journal(Reply reply);
    void at(TimePoint when, Reply reply);

    void tick(TimePoint now);
    TimePoint next_deadline() const;

private:
    using Key = std::pair<TimePoint, std::uint64_t>;  // the deadline, and the order of arrival

    // Returns the callback for the write that `reply` waits for.
    std::function<void(const Result<void>&)> await_write(Reply reply);
    bool has_overdue_write() const;
    void release(Key key);

    const EventLoop& loop_;
    store::Snapshotter& snapshotter_;
    journal::Journal& journal_;
    std::map<Key, Reply> replies_;
    std::set<Key> writes_;  // unfinished, even if their replies were released
    std::uint64_t arrivals_ = 0;
};

}  // namespace muster
