// The members that failed without leaving, and when to try them again: for ever, at a falling rate,
// so that a partition of any length heals by itself (docs/detection.md, "Retry for ever").
//
// Not the wire table, which forgets a dead member after seconds: one kept there for long would
// accuse that member's next life. A try is a ping that carries the member's name: an address may
// belong to another cluster by now, and only the right name answers.
//
// Invariant: at most one try is under way; each member is tried at least every retry_max, as far as
// one at a time allows. Pure; its chance only spreads the agents' tries over time.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "agent/cluster/config.h"
#include "swim/base/bytes.h"
#include "swim/base/endpoint.h"
#include "swim/base/random.h"
#include "swim/base/time.h"

namespace muster::cluster {

// Whom to ping, by name.
struct Try {
    Bytes name;
    Endpoint endpoint;
};

class AddressBook {
public:
    AddressBook(const Config& config, Random random);
    AddressBook(AddressBook&&) = default;
    AddressBook& operator=(AddressBook&&) = default;

    // A member is reported failed. If it is known already, it starts over with this address.
    void remember(TimePoint now, BytesView name, const Endpoint& endpoint);
    // One that failed, or fell silent, at `failed`, in an earlier life of ours.
    void recall(TimePoint now, BytesView name, const Endpoint& endpoint, TimePoint failed);
    // Many others are back at once, as after a partition: who is not within a second is tried in
    // the next one. Its return was told to all, but the news of so many misses somebody.
    void hasten(TimePoint now);
    // It is alive again, has left, or was pruned.
    void forget(BytesView name);
    // How many members are alive now, ourselves included: sets the pace.
    void count(std::size_t alive);

    // The try that is due, if any and if none is under way. Answer it with acked() or timed_out().
    std::optional<Try> next(TimePoint now);
    // When next() is worth calling.
    TimePoint next_deadline() const;

    // The try under way was answered. True if an exchange with the member is still wanted. It stays
    // remembered until the wire reports it alive, since that exchange may fail.
    bool acked(BytesView name);
    void timed_out(BytesView name);

    // Those that it has dropped by itself since this was last asked: failed for too long, or too
    // many.
    std::vector<Bytes> take_given_up() { return std::exchange(given_up_, {}); }

    std::size_t size() const { return entries_.size(); }
    bool contains(BytesView name) const { return entries_.find(name) != entries_.end(); }
    // How many of them failed within one day, on the worst: a cluster that is cut in two loses many
    // at once, and one whose hosts are replaced loses a few each day.
    std::size_t lost_together() const;
    // Calls visit(name, endpoint, failed) for each.
    template <class Visit>
    void each(Visit visit) const {
        for (const auto& [name, entry] : entries_) {
            visit(name, entry.endpoint, entry.failed);
        }
    }

private:
    struct Entry {
        Endpoint endpoint;
        TimePoint failed;         // forgotten forget_after later
        TimePoint last;           // when it failed, or was tried last
        unsigned tries = 0;       // in vain
        std::uint16_t early = 0;  // how much of the interval is waived by chance
        TimePoint soon = never;   // hastened: the next try is not later
        TimePoint due;
    };
    using Entries = std::map<Bytes, Entry, std::less<>>;

    void schedule(Entries::value_type& item);
    void drop(Entries::iterator position);
    void give_up(Entries::iterator position);

    Config config_;
    Random random_;
    Entries entries_;
    std::set<std::pair<TimePoint, BytesView>> agenda_;  // by due time; views into the keys
    std::optional<Bytes> under_way_;
    std::vector<Bytes> given_up_;
    std::size_t alive_ = 1;  // the count that the due times were reckoned with
};

}  // namespace muster::cluster
