// The wire table: every member that this agent knows of, itself included, exactly as memberlist
// keeps it (docs/protocol/memberlist.md section 7.1). It holds; swim/membership.h decides what
// changes in it.
//
// Records have stable addresses until they are erased. The order of iteration is the probe order:
// random, and shuffled by each completed round (section 8.2).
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
#include "swim/last_heard.h"
#include "swim/name_index.h"
#include "swim/refutation_rate.h"
#include "swim/suspicion.h"
#include "swim/wire/message.h"

namespace muster::swim {

// Most statements that are heard are old: what it takes to see that stands together, at the front.
struct Member {
    Bytes name;
    std::unique_ptr<Suspicion> suspicion;  // while state is Suspect
    std::uint32_t incarnation = 0;
    State state = State::Dead;
    bool doubted = false;  // it was alive before a long sleep of ours, and nobody has said so since
    Endpoint endpoint;
    Versions versions;
    std::uint32_t probed = 0;  // when last, in intervals of our clock (swim/probe_schedule.h)
    bool overdue = false;      // our last probe of it brought no direct answer in time
    Bytes meta;
    TimePoint state_change{};
    LastHeard heard;  // by our own probes
    Relapses relapses;

    bool is_live() const { return state == State::Alive || state == State::Suspect; }
    bool is_gone() const { return !is_live(); }
    bool understands_crc() const { return versions.protocol_max >= version_with_crc; }
};

class MemberTable {
public:
    // n of the formulas: all entries.
    std::size_t size() const { return order_.size(); }
    // Entries that are alive or suspect.
    std::size_t live() const { return live_; }
    // Another number whenever others are alive or suspect than before.
    std::uint64_t turnover() const { return turnover_; }
    // Who came or went when that number last changed; null: it was erased since.
    Member* last_turned() const { return last_turned_; }
    // Another number whenever others are suspected.
    std::uint64_t unrest() const { return unrest_; }

    Member* find(BytesView name);
    const Member* find(BytesView name) const;

    // Whom an address tells of. Who dialled did so from another port than the announced one: then
    // it is the only other member of that host than `self`. An address may have been a dead
    // member's before: who lives goes first. Null: nobody's, or it could be several.
    const Member* resident(const Endpoint& peer, BytesView self) const;

    // A new entry, dead and at incarnation 0, at a random position of the probe order.
    // REQUIRES: find(name) == nullptr
    Member& insert(BytesView name, const Endpoint& endpoint, Random& random);

    // Every change of state goes through here: it keeps the counts.
    void set_state(Member& member, State state, TimePoint now);

    // Deletes what went dead or left before `before`, except `self`; answers their names.
    std::vector<Bytes> reap(TimePoint before, BytesView self);

    void shuffle(Random& random) { random.shuffle(order_); }

    const std::vector<std::unique_ptr<Member>>& entries() const { return order_; }

    // Up to k distinct entries that `wanted` accepts, drawn without replacement; fewer only if
    // there are fewer.
    template <class Predicate>
    void choose(std::size_t k, Random& random, Predicate wanted, std::vector<Member*>& out);

    // The members under suspicion, in no particular order.
    const std::vector<Member*>& suspects() const { return suspects_; }

    // The earliest times of all suspicions; never: there is none. Asked for after every input, so
    // kept.
    struct Due {
        TimePoint verdict = never;  // deadline()
        TimePoint ours = never;     // tell_at, of whom we found silent
        TimePoint hearsay = never;  // of the others
        bool operator==(const Due&) const = default;
    };
    const Due& due() const {
        return (earliest_ ? *earliest_ : earliest_.emplace(find_earliest())).due;
    }
    // Who gives a member its suspicion, or changes a time of that, says so. All are looked at again
    // only if it had one of the earliest: where thousands fall silent, most have not.
    void retimed(const Member& member);

    // Aborts if counts, times and index are not those of the entries. Walks everything.
    void check() const;

private:
    struct Earliest {
        Due due;
        std::array<const Member*, 3> whose{};  // each of those times is
        void take(const Member& member);
    };
    Earliest find_earliest() const;

    std::vector<std::unique_ptr<Member>> order_;
    NameIndex<Member*> by_name_;
    std::vector<Member*> suspects_;
    mutable std::optional<Earliest> earliest_;
    std::vector<std::size_t> draw_;  // reused by choose()
    std::size_t live_ = 0;
    std::uint64_t turnover_ = 0;
    Member* last_turned_ = nullptr;
    std::uint64_t unrest_ = 0;
};

template <class Predicate>
void MemberTable::choose(std::size_t k, Random& random, Predicate wanted,
                         std::vector<Member*>& out) {
    out.clear();
    // Few entries are sought in many: drawing at random nearly always succeeds at once. What it
    // does not find, a partial shuffle of all positions does, so that a small cluster is never
    // short of relays.
    const std::size_t n = order_.size();
    const auto taken = [&](const Member* member) {
        return std::find(out.begin(), out.end(), member) != out.end();
    };
    for (std::size_t tries = 0; tries < 3 * k && n >= 3 * k && out.size() < k; ++tries) {
        Member* member = order_[static_cast<std::size_t>(random.below(n))].get();
        if (wanted(*member) && !taken(member)) {
            out.push_back(member);
        }
    }
    if (out.size() >= k) {
        return;
    }
    draw_.resize(n);
    for (std::size_t i = 0; i < n; ++i) {
        draw_[i] = i;
    }
    for (std::size_t i = 0; i < n && out.size() < k; ++i) {
        std::swap(draw_[i], draw_[i + static_cast<std::size_t>(random.below(n - i))]);
        Member* member = order_[draw_[i]].get();
        if (wanted(*member) && !taken(member)) {
            out.push_back(member);
        }
    }
}

}  // namespace muster::swim
