// LockTracker derives lock events from the requests that this agent relays and from their replies.
// It only observes: neither the leader nor a client depends on its state. Pure.
//
// A hold yields `lock-acquired`, and then one of `lock-released`, `lock-kept` and `lock-lost`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "agent/features/history/lock_event.h"
#include "swim/base/time.h"

namespace muster::history {

class LockTracker {
public:
    struct Holder {
        Bytes name = {};
        std::uint64_t id = 0;
        std::uint64_t token = 0;
        std::uint64_t slot = 0;
    };

    // These report the leader's reply, and return the event that it causes, if any. `is_renewal`
    // means that the client already had the token. Such a hold may be older than this process.
    std::optional<LockEvent> on_held(TimePoint now, const Holder& hold, Duration ttl,
                                     bool is_renewal);
    std::optional<LockEvent> on_kept(TimePoint now, const Holder& hold);
    std::optional<LockEvent> on_lost(TimePoint now, const Holder& hold);
    // Reports that a request for the hold got no reply from a leader that serves locks.
    void on_unavailable(const Bytes& name, std::uint64_t id);
    // Reports the client's release. The hold has ended then, whether or not the leader replies.
    std::optional<LockEvent> on_release(TimePoint now, const Bytes& name, std::uint64_t id);

    // Returns the losses of the holds that were not renewed in time.
    std::vector<LockEvent> expire(TimePoint now);
    TimePoint next_deadline() const { return next_expiry_; }
    // Returns the number of current holds, excluding kept ones.
    std::size_t held() const;

private:
    struct Entry {
        std::uint64_t token = 0;
        std::uint64_t slot = 0;
        Duration ttl{};
        TimePoint expires_at{};
        bool unavailable = false;  // the last renewal failed
        bool ended = false;        // remembered so that a repeated reply causes no second event
    };
    using Key = std::pair<Bytes, std::uint64_t>;  // the name and the ID

    std::optional<LockEvent> end(TimePoint now, const Holder& hold, Kind kind,
                                 std::string_view reason);
    void put(Key key, const Entry& entry);

    std::map<Key, Entry> entries_;
    TimePoint next_expiry_ = never;  // at or before the earliest expires_at
};

}  // namespace muster::history
