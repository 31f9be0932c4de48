// An intent announces that a member is joining or leaving. Intents are ordered by Lamport time
// (docs/protocol/serf.md section 10.3).
//
// evaluate_intent() defines the effect of an intent on a known member. An intent can arrive before
// SWIM reports the member, so RecentIntents buffers intents about unknown names. Neither depends on
// the member table.
#pragma once

#include <cstdint>
#include <map>

#include "agent/core/cluster/lamport.h"
#include "agent/core/cluster/membership/status.h"
#include "swim/base/bytes.h"
#include "swim/base/time.h"

namespace muster::cluster {

struct Intent {
    enum class Kind : std::uint8_t { Join, Leave };
    Kind kind = Kind::Join;
    LamportTime ltime = 0;
    bool prune = false;  // Leave only
    // True for a leave inferred from a push/pull. `ltime` is then the time of the leave or of the
    // preceding join, and the intent ranks just after it.
    bool inferred = false;

    // Returns the time by which this intent is ordered.
    LamportTime precedence() const { return inferred ? after(ltime) : ltime; }
};

// The effect of an intent on a known member.
struct Verdict {
    bool applied = false;          // the member's status time becomes the intent's
    Status status = Status::None;  // the member's new status
    bool rebroadcast = false;
    bool erase = false;  // erase the member; after a delay if the new status is Leaving
    // NOLINTNEXTLINE(modernize-use-nullptr): false positive on the implicit comparison with 0
    auto operator<=>(const Verdict&) const = default;
};

// Returns the effect of `intent` on a member. The intent applies only if it is newer than
// `status_ltime`. A leave turns Failed into Left. A join never revives a left or failed member,
// because only SWIM can do that.
Verdict evaluate_intent(Status status, LamportTime status_ltime, const Intent& intent);

// Buffers the newest intent about each name that is not a known member.
//
// Memory use is limited to `max_size` bytes. When the buffer is full, it rejects new names and
// keeps the old ones. An evicted intent would look new again and be rebroadcast indefinitely.
class RecentIntents {
public:
    struct Entry {
        Intent intent;
        TimePoint received_at;
    };

    explicit RecentIntents(std::size_t max_size) : max_size_(max_size) {}

    // Stores the intent and returns true if it is new and should be rebroadcast. Only the time
    // decides precedence, not the kind. On a tie the stored intent wins.
    bool add(TimePoint now, BytesView name, const Intent& intent);

    // Returns the intent stored for `name`, or null.
    const Intent* find(BytesView name) const;

    void erase(BytesView name);
    // Removes the intents received more than `timeout` ago.
    void expire(TimePoint now, Duration timeout);

    std::size_t count() const { return entries_.size(); }
    std::size_t size() const { return size_; }  // approximate bytes

private:
    std::map<Bytes, Entry, std::less<>> entries_;
    std::size_t size_ = 0;
    std::size_t max_size_;
};

}  // namespace muster::cluster
