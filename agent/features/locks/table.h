// Table stores the leader's holders and waiters. It is kept only in memory. Server applies the
// rules that decide who gets into it.
//
// Each change gets a number, so that the voters can mirror the table
// (docs/internals/locks.md, rule 15).
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "agent/features/locks/messages.h"
#include "swim/base/time.h"

namespace muster::locks {

// Remembers the last 1,024 IDs that were added.
class RecentIds {
public:
    void add(Id id);
    bool contains(Id id) const { return ids_.contains(id); }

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
    bool drained = false;   // a waiter's member was drained at its last request
    bool revoked = false;
    std::optional<TimePoint> since = {};      // see Entry::age_ms
    TimePoint confirm_by = TimePoint::min();  // until then, a holder need not show its token
    ChangeNumber change = 0;                  // the last one that concerns it

    std::optional<std::uint64_t> age_ms(TimePoint now) const;
    TableEntry to_table_entry(TimePoint now, const Bytes& name, std::uint32_t left_ms) const;
};

class Table {
public:
    struct Lock {
        std::vector<Client> holders;  // sorted by slot
        std::vector<Client> waiters;  // sorted by place
    };
    using Locks = std::map<Bytes, Lock, std::less<>>;

    struct Change {
        Bytes name;
        Client client;
        bool removed = false;
    };

    explicit Table(ChangeNumber first) : last_change_(first) {}

    const Locks& all() const { return locks_; }
    std::size_t size() const { return size_; }

    // These return null if there is no match. add(), remove() and expire() invalidate the result.
    // A caller may change a client's expiry only to a later time, and never its position.
    Lock* find(BytesView name);
    Client* find(BytesView name, Id id);
    const Client* in_slot(BytesView name, std::uint32_t slot);
    Client* with_token(BytesView name, Token token);

    // REQUIRES: the lock has no client with this ID, and a holder's slot is free.
    Client& add(const Bytes& name, Client client);
    void remove(BytesView name, Id id);

    // Returns a time before which no entry expires.
    TimePoint next_expiry() const { return size_ == 0 ? never : next_expiry_; }
    // Removes the entries that have expired. Returns how many of them were holders.
    std::size_t expire(TimePoint now);

    // Records that the caller has changed more about a client than a renewal does.
    void touch(const Bytes& name, Client& client);
    // Counts a change outside the entries, which only a snapshot can carry. Drops the recorded
    // changes.
    void touch_all();
    ChangeNumber last_change() const { return last_change_; }
    // Returns the changes since the previous call. The last one has the number last_change().
    std::vector<Change> take_changes() { return std::exchange(changes_, {}); }

    void check() const;  // see Server::check()

private:
    void record(Change change);

    std::vector<Change> changes_;
    ChangeNumber last_change_;
    Locks locks_;
    std::size_t size_ = 0;
    TimePoint next_expiry_ = never;
};

}  // namespace muster::locks
