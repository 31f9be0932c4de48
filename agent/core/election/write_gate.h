// WriteGate tracks which hard state is on disk and which is being written. One write runs at a
// time. Incoming messages that could change the hard state are queued here until it completes.
//
// A failed write is repeated with a backoff, and nothing else is written until it succeeds. That is
// safe because each attempt writes all of its bytes again. A second fsync alone would not be: the
// kernel may have dropped the dirty page, and would report success.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "agent/core/election/digest.h"
#include "agent/core/election/event.h"
#include "agent/core/election/hard_state.h"
#include "agent/core/election/messages.h"
#include "swim/base/time.h"

namespace muster::election {

inline constexpr Duration write_timeout = std::chrono::seconds(10);

class WriteGate {
public:
    explicit WriteGate(const LoadedState& loaded);

    bool busy() const { return in_flight_.has_value(); }
    // Returns true from the failure of a write until it has been repeated successfully.
    bool failed() const { return failed_; }
    bool annex_reserved() const { return annex_reserved_; }
    // Returns true if the current write has been running for 10 s or more.
    bool stalled(TimePoint now) const;
    // Returns the last state that was written, or else the one that was loaded at startup.
    const HardState& stored() const { return stored_; }
    // Returns true if both slots contain `state` and no write is running.
    bool is_durable(const HardState& state) const {
        return in_both_slots_ && !busy() && !failed_ && stored_ == state;
    }

    // Returns true if a promise of this length may be sent in `term` without waiting for a write.
    // The disk must have everything in `state` except the record, and must still be working.
    bool covers_promise(TimePoint now, const HardState& state, Term term,
                        std::uint32_t promise_ms) const;
    // Returns when the latest write began.
    TimePoint write_began() const { return write_began_; }

    // Returns the write that the caller must perform. REQUIRES: !busy() && !failed()
    Write begin_write(TimePoint now, const HardState& state);
    // Returns when to call repeat_write(), or `never`.
    TimePoint repeat_at() const { return failed_ && !busy() ? repeat_at_ : never; }
    // Returns the failed write again. REQUIRES: failed() && !busy()
    Write repeat_write(TimePoint now);
    // These record the outcome of the current write. They return false, and do nothing, if `ticket`
    // belongs to another write. A failure also drops the queued messages.
    bool complete_write(std::uint64_t ticket);
    bool fail_write(TimePoint now, std::uint64_t ticket);

    // Queues an incoming message. Drops the oldest one if the queue is full. An Append with a
    // complete record replaces the earlier ones of its term, so that a slow disk skips the records
    // in between.
    void queue(const Message& message);
    // Removes and returns the oldest queued message. Returns nullopt if there is none, or if
    // `state` has to be written first.
    std::optional<Message> dequeue(const HardState& state);
    void drop_queued() { queued_.clear(); }

    void check(const HardState& state) const;  // see Election::check()
    void digest_writes(Digest& digest) const;
    void digest_queue(Digest& digest) const;

private:
    Write make_write() const;

    HardState stored_;
    std::optional<HardState> in_flight_;
    std::optional<HardState> unwritten_;  // of the failed write, until that is repeated
    std::uint64_t counter_;               // of the last write that was begun; also its ticket
    std::size_t stale_slot_;              // the slot that was older or damaged at startup
    bool in_both_slots_;                  // both slots contain `stored_`
    std::size_t annex_slot_;  // the slot of the annex file that was loaded or last written
    bool annex_reserved_;
    bool writes_annex_ = false;  // the latest write includes the annex
    bool failed_ = false;
    Duration repeat_delay_{};
    TimePoint repeat_at_ = never;
    TimePoint write_began_ = never;
    std::deque<Message> queued_;
};

}  // namespace muster::election
