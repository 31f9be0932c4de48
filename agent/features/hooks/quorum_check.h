// QuorumCheck decides when a non-voter may skip a delivery for `only = "quorum"`. A non-voter knows
// only what the voters said in its last lookup, which may be older than the event. So it asks them
// again first. All hooks share one check, which covers the deliveries that existed when it began.
// It is part of the Scheduler. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "swim/base/time.h"

namespace muster::hooks {

class QuorumCheck {
public:
    // One lookup is not enough. Its datagrams may be lost, and the node sends none while it has an
    // answer that names a leader and is less than two intervals old.
    static constexpr unsigned max_lookups = 3;
    static constexpr Duration interval = std::chrono::seconds(1);

    void on_delivery(std::uint64_t seq) { newest_ = std::max(newest_, seq); }

    // Ends the check if there is a quorum, or if the last lookup has had its time. Call first in
    // each tick.
    void update(TimePoint now, bool has_quorum) {
        if (has_quorum) {
            due_ = never;
            failed_until_ = TimePoint::min();
        } else if (lookups_ == max_lookups && now >= due_) {
            due_ = never;
            failed_through_ = covers_through_;
            failed_until_ = now + interval;
        }
    }

    // Returns true if a check that began after delivery `seq` has just found no quorum.
    bool has_failed(TimePoint now, std::uint64_t seq) const {
        return now < failed_until_ && seq <= failed_through_;
    }

    // Begins or continues a check. Returns true if the caller must start a lookup now.
    [[nodiscard]] bool advance(TimePoint now) {
        if (!is_running()) {
            covers_through_ = newest_;
            lookups_ = 0;
        } else if (now < due_) {
            return false;
        }
        ++lookups_;
        due_ = now + interval;
        return true;
    }

    bool is_running() const { return due_ != never; }
    TimePoint next_deadline() const { return due_; }

private:
    std::uint64_t newest_ = 0;
    std::uint64_t covers_through_ = 0;  // the newest delivery when the running check began
    unsigned lookups_ = 0;
    TimePoint due_ = never;
    std::uint64_t failed_through_ = 0;
    TimePoint failed_until_ = TimePoint::min();
};

}  // namespace muster::hooks
