// A transmit-limited queue of messages to gossip. The least transmitted messages are sent first
// (docs/protocol/memberlist.md section 9.1; SWIM 2002 section 4.1).
//
// Every packet that carries a broadcast counts as one transmission, whatever its recipient. A
// broadcast is finished when it reaches the limit, is replaced by a newer update about the same
// member, or is dropped on overflow. Its ticket is then reported, so that a leave or a metadata
// update can wait for it.
#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <vector>

#include "swim/base/bytes.h"
#include "swim/name_index.h"

namespace muster::swim {

class BroadcastQueue {
public:
    // When the queue is full, push() drops the most transmitted item. REQUIRES: capacity >= 1
    explicit BroadcastQueue(std::size_t capacity) : capacity_(capacity) {}

    // Queues `message`. If `subject` is not empty, replaces the queued item with the same subject.
    // A nonzero ticket is reported when the broadcast finishes. Appends the tickets of replaced or
    // dropped items to `finished`.
    void push(BytesView subject, BytesView message, std::uint64_t ticket,
              std::vector<std::uint64_t>& finished);
    // Finishes the queued item about `subject`, if there is one.
    void drop(BytesView subject, std::vector<std::uint64_t>& finished);

    // The kind of gossip round. An extra round runs between two gossip ticks, as soon as a new item
    // is queued. An item takes part in at most one extra round and uses at most half of its
    // transmissions there, so that the rest are spread over time (docs/internals/detection.md).
    enum class Round : std::uint8_t { Regular, Extra };

    // The recipient of a packet (id 0 if unspecified), and the number of other possible recipients.
    // An item is not sent to the same recipient again while another one has not had it, so its few
    // copies reach different members. An item remembers its last four recipients.
    struct Recipient {
        std::uint32_t id = 0;
        std::size_t others = 0;
    };

    // Selects messages for one packet and returns the number of bytes used. Stops when `budget` is
    // exhausted, counting `overhead` per message, or when `out` holds `max_messages`. The views
    // appended to `out` are valid until the next call of commit(), push() or drop().
    std::size_t take(std::size_t budget, std::size_t overhead, unsigned limit, Round round,
                     Recipient recipient, std::size_t max_messages, std::vector<BytesView>& out);
    // Counts the items selected by take() as transmitted. REQUIRES: `limit` is the same as in those
    // calls.
    void commit(unsigned limit, std::vector<std::uint64_t>& finished);

    // Ends the current extra round. Items queued so far take part in no later extra round.
    void end_extra_round();

    bool empty() const { return by_rank_.empty(); }
    std::size_t size() const { return by_rank_.size(); }
    // Returns the number of items pushed since the oldest queued one, inclusive, or 0 if the queue
    // is empty. Takes linear time.
    std::uint64_t backlog() const;
    // Estimates how many packets it takes until `count` items have finished, if no more are pushed.
    // The other arguments are those of take(). Takes linear time.
    std::size_t packets_to_finish(std::size_t count, std::size_t budget, std::size_t overhead,
                                  unsigned limit, std::size_t max_messages) const;
    // Returns the total size of the queued messages.
    std::size_t bytes() const { return bytes_; }
    // Returns true if some item has not yet taken part in an extra round.
    bool has_new_items() const { return new_items_ > 0; }

    // Aborts if the cached counts do not match the items.
    void check() const;

private:
    struct Item {
        BytesView message() const { return BytesView(bytes).substr(0, message_size); }
        BytesView subject() const { return BytesView(bytes).substr(message_size); }

        Bytes bytes;  // one allocation for both, because a join queues an item for every member
        std::size_t message_size = 0;
        std::uint64_t ticket = 0;
        std::uint64_t number = 0;  // insertion order
        unsigned transmits = 0;
        unsigned extra_transmits = 0;
        std::array<std::uint32_t, 4> recipients{};  // ring buffer of the last recipients
        unsigned next_recipient = 0;                // write position, and the total number added
        mutable bool taken = false;                 // not part of the rank
    };
    // A search key for the first item with this transmit count and at most `size` bytes.
    struct RankKey {
        unsigned transmits;
        std::size_t size;
    };
    // Fewest transmits first, then the longest, then the newest.
    struct Rank {
        using is_transparent = void;
        bool operator()(const Item& a, const Item& b) const;
        bool operator()(const Item& a, const RankKey& b) const;
        bool operator()(const RankKey& a, const Item& b) const;
    };
    using Items = std::set<Item, Rank>;
    struct SubjectOf {
        BytesView operator()(Items::iterator item) const { return item->subject(); }
    };
    using Index = NameIndex<Items::iterator, SubjectOf>;

    void finish(Items::iterator item, std::vector<std::uint64_t>& finished);
    static bool prefers_other_recipient(const Item& item, Recipient recipient);
    static void add_recipient(Item& item, std::uint32_t id);
    bool is_new(const Item& item) const { return item.number >= first_new_; }

    std::size_t capacity_;
    Items by_rank_;
    Index by_subject_;
    std::vector<Items::iterator> taken_;
    std::uint64_t next_number_ = 0;
    std::size_t bytes_ = 0;
    std::uint64_t first_new_ = 0;  // items with at least this number are new
    std::size_t new_items_ = 0;    // number of new items in the queue
    Round last_round_ = Round::Regular;
    std::uint32_t last_recipient_ = 0;
};

}  // namespace muster::swim
