// The broadcasts of the last few seconds, which this node offers to members that may have missed
// them, and the IDs of those that it does not need itself (docs/internals/repair.md).
//
// Sender records each broadcast as it is queued. Suspicions, failure verdicts and queries are never
// stored, because they do harm when they arrive late. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "swim/base/random.h"
#include "swim/config.h"
#include "swim/wire/repair_messages.h"

namespace muster::swim {

class RecentBroadcasts {
public:
    static constexpr std::size_t max_stored = 512;
    static constexpr std::size_t max_stored_bytes = 64 * 1024;
    static constexpr std::size_t max_known = 4096;

    explicit RecentBroadcasts(const Config& config);

    // Returns false if repair or gossip is turned off. Nothing is recorded then.
    bool enabled() const { return enabled_; }

    // Records an update about `subject`, which supersedes the earlier ones. Only an alive message
    // or a member's own leave is stored.
    void add_update(BytesView subject, BytesView message);
    // Records an intent or a user event.
    void add_user(BytesView message);
    // While this is set, updates about other members become known but are not stored. Most of a
    // peer's table is old, and the other members would request all of it.
    void set_merging(bool merging) { merging_ = merging; }
    void mark_known(MessageId id);
    // Dates what was recorded since the last call, and drops what has expired. Call after every
    // input.
    void advance(TimePoint now);

    // Returns the IDs for one ping or ack, oldest first. The view is valid until the next call.
    BytesView offer(TimePoint now);
    bool knows(MessageId id) const;
    // Returns a stored message, an empty view if it was superseded, or nullopt if it is not stored.
    std::optional<BytesView> find(MessageId id) const;
    // Returns how often offer() has returned any IDs.
    std::uint64_t offers() const { return offers_; }

    // Aborts if a limit is exceeded or the cached size is wrong.
    void check() const;

private:
    struct Stored {
        TimePoint at = never;       // never until advance() is called
        std::uint64_t subject = 0;  // the hash of the member's name; 0 for a user message
        MessageId id = 0;
        Bytes message;  // empty once it is superseded
    };
    struct Known {
        TimePoint at = never;
        MessageId id = 0;
    };

    void store(std::uint64_t subject, BytesView message);
    void drop_oldest();

    const Config& config_;
    const bool enabled_;
    const Duration offer_from_;  // a message is offered between these two ages
    const Duration offer_until_;
    Random random_;
    bool merging_ = false;
    std::deque<Stored> stored_;  // oldest first
    std::size_t stored_bytes_ = 0;
    std::deque<Known> known_;  // oldest first
    Bytes offer_;
    std::uint64_t offers_ = 0;
};

}  // namespace muster::swim
