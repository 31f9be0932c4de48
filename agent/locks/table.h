// Table stores the leader's holders and waiters. It is kept only in memory. Server applies the
// rules that decide who gets into it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <vector>

#include "agent/locks/messages.h"
#include "swim/base/time.h"

namespace muster::locks {

// Remembers the last 1,024 IDs that were added.
class RecentIds {
public:
    void add(Id id);
    bool contains(Id id) const { return ids_.count(id) != 0; }

private:
    std::set<Id> ids_;
    std::deque<Id> order_;
};

struct Client {
    Id id = 0;
    Peer peer;  // the relay of its last request
    std::uint32_t limit = 1;
    std::uint32_t ttl_ms = 0;
    Place place = 0;
    Token token = 0;  // 0 for a waiter
    std::uint32_t slot = 0;
    TimePoint expires = {};
    bool notified = false;  // it was sent a Turn after its last request
};

class Table {
public:
    struct Lock {
        std::vector<Client> holders;  // sorted by slot
        std::vector<Client> waiters;  // sorted by place
    };
    using Locks = std::map<Bytes, Lock, std::less<>>;

    const Locks& all() const { return locks_; }
    std::size_t size() const { return size_; }

    // These return null if there is no match. add(), remove() and expire() invalidate the result.
    // A caller may change a client's expiry only to a later time, and never its position.
    Lock* find(BytesView name);
    Client* find(BytesView name, Id id);
    const Client* in_slot(BytesView name, std::uint32_t slot);

    // REQUIRES: the lock has no client with this ID, and a holder's slot is free.
    Client& add(const Bytes& name, Client client);
    void remove(BytesView name, Id id);

    // Returns a time before which no entry expires.
    TimePoint next_expiry() const { return size_ == 0 ? never : next_expiry_; }
    // Removes the entries that have expired. Returns how many of them were holders.
    std::size_t expire(TimePoint now);

private:
    Locks locks_;
    std::size_t size_ = 0;
    TimePoint next_expiry_ = never;
};

}  // namespace muster::locks
