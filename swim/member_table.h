// The member table, also called the wire table. It holds every known member, including this node,
// exactly as memberlist does (docs/protocol/memberlist.md section 7.1). It only stores state.
// Membership (swim/membership.h) decides how that state changes.
//
// An entry keeps its address in memory until it is erased. Iteration follows the probe order, which
// is random and is reshuffled after each full pass (section 8.2).
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "swim/base/bytes.h"
#include "swim/base/endpoint.h"
#include "swim/base/random.h"
#include "swim/base/time.h"
#include "swim/direct_path.h"
#include "swim/last_heard.h"
#include "swim/name_index.h"
#include "swim/refutation_rate.h"
#include "swim/suspicion.h"
#include "swim/wire/message.h"

namespace muster::swim {

// Most received updates are stale. The fields needed to detect that come first, for cache locality.
struct Member {
    Bytes name;
    std::unique_ptr<Suspicion> suspicion;  // while state is Suspect
    std::uint32_t incarnation = 0;
    State state = State::Dead;
    bool unverified = false;  // no sign that it is alive since this node's last long absence
    // It did not answer a sweep (swim/sweep.h). Its suspicion and failure are then known only here.
    bool silent = false;
    Endpoint endpoint;
    Versions versions;
    std::uint32_t last_probed = 0;   // in probe intervals of our clock (swim/probe_schedule.h)
    bool missed_direct_ack = false;  // our last probe got no direct ack in time
    Bytes meta;
    TimePoint state_change{};
    LastHeard last_heard;  // acks to our own probes
    DirectPath path;
    RefutationRate refutation_rate;

    bool is_live() const { return state == State::Alive || state == State::Suspect; }
    bool is_gone() const { return !is_live(); }
    bool understands_crc() const { return versions.protocol_max >= version_with_crc; }
};

class MemberTable {
public:
    // Returns the number of entries, which is n in swim/formulas.h.
    std::size_t size() const { return order_.size(); }
    // Returns the number of alive or suspect entries.
    std::size_t live() const { return live_; }
    // Returns a counter that is incremented whenever a member joins or leaves the live set.
    std::uint64_t live_version() const { return live_version_; }
    // Returns the member that last changed live_version(), or null if it has been erased.
    Member* last_changed() const { return last_changed_; }
    // Returns a counter that changes whenever the set of suspects changes.
    std::uint64_t suspects_version() const { return suspects_version_; }

    Member* find(BytesView name);
    const Member* find(BytesView name) const;

    // Returns the member at address `peer`, or null if there is none or the address is ambiguous.
    // An inbound connection does not come from the advertised port, so without an exact match this
    // returns the only member on that host other than `self`. Live members take precedence, because
    // an address may have been reused.
    const Member* find_by_address(const Endpoint& peer, BytesView self) const;

    // Returns the latest round trip to a live member, or zero if it is unknown.
    Duration round_trip(BytesView name) const;
    // Returns the longest of those among the live members, or among a sample of a large table.
    // Timeouts between hosts are derived from these two.
    Duration longest_round_trip() const;

    // Inserts an entry that is dead at unknown_incarnation (swim/precedence.h), at a random
    // position in the probe order.
    // REQUIRES: find(name) == nullptr
    Member& insert(BytesView name, const Endpoint& endpoint, Random& random);

    // Sets a member's state. All state changes must go through here to keep the counts correct.
    void set_state(Member& member, State state, TimePoint now);

    // Erases the members other than `self` that died or left before `before`. Returns their names.
    std::vector<Bytes> reap(TimePoint before, BytesView self);

    void shuffle(Random& random) { random.shuffle(order_); }

    const std::vector<std::unique_ptr<Member>>& entries() const { return order_; }

    // Fills `out` with k distinct random entries that satisfy `accept`, or with all such entries if
    // there are fewer.
    template <class Predicate>
    void choose(std::size_t k, Random& random, Predicate accept, std::vector<Member*>& out);

    // Returns the suspect members, in no particular order.
    const std::vector<Member*>& suspects() const { return suspects_; }

    // The earliest deadlines over all suspicions, or `never`. They are cached because they are read
    // after every input.
    struct Deadlines {
        TimePoint expiry = never;         // Suspicion::deadline()
        TimePoint notify_local = never;   // notify_at of suspicions raised by our probes
        TimePoint notify_remote = never;  // notify_at of the other suspicions
        bool operator==(const Deadlines&) const = default;
    };
    const Deadlines& deadlines() const {
        return (earliest_ ? *earliest_ : earliest_.emplace(find_earliest())).deadlines;
    }
    // Updates the cached deadlines. Call after creating a member's suspicion or changing one of its
    // times. All suspects are rescanned only if this member held one of the earliest deadlines,
    // which is rare even when thousands fail at once.
    void update_deadlines(const Member& member);

    // Aborts if the counts, deadlines or index do not match the entries. Takes linear time.
    void check() const;

private:
    struct NameOf {
        BytesView operator()(const Member* member) const { return member->name; }
    };
    struct Earliest {
        Deadlines deadlines;
        std::array<const Member*, 3> owners{};  // the member that holds each deadline
        void add(const Member& member);
    };
    Earliest find_earliest() const;

    std::vector<std::unique_ptr<Member>> order_;
    NameIndex<Member*, NameOf> by_name_;
    std::vector<Member*> suspects_;
    mutable std::optional<Earliest> earliest_;
    std::vector<std::size_t> draw_;  // reused by choose()
    std::size_t live_ = 0;
    std::uint64_t live_version_ = 0;
    Member* last_changed_ = nullptr;
    std::uint64_t suspects_version_ = 0;
};

template <class Predicate>
void MemberTable::choose(std::size_t k, Random& random, Predicate accept,
                         std::vector<Member*>& out) {
    out.clear();
    // In a large table, a few random draws almost always succeed. If they do not, fall back to a
    // partial shuffle of all positions, so that a small cluster still finds every possible relay.
    const std::size_t n = order_.size();
    const auto taken = [&](const Member* member) { return std::ranges::contains(out, member); };
    for (std::size_t tries = 0; tries < 3 * k && n >= 3 * k && out.size() < k; ++tries) {
        Member* member = order_[static_cast<std::size_t>(random.below(n))].get();
        if (accept(*member) && !taken(member))
            out.push_back(member);
    }
    if (out.size() >= k)
        return;
    draw_.resize(n);
    for (std::size_t i = 0; i < n; ++i)
        draw_[i] = i;
    for (std::size_t i = 0; i < n && out.size() < k; ++i) {
        std::swap(draw_[i], draw_[i + static_cast<std::size_t>(random.below(n - i))]);
        Member* member = order_[draw_[i]].get();
        if (accept(*member) && !taken(member))
            out.push_back(member);
    }
}

}  // namespace muster::swim
