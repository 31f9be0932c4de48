// Fetcher decides when and where to ask for the sections that this node awaits
// (docs/internals/data.md, "Fetching"). A section is in at most one request at a time. Pure.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/features/data/replicas.h"
#include "swim/base/random.h"

namespace muster::data {

inline constexpr std::size_t max_fetches = 2;  // at a time
inline constexpr Duration jitter_per_member = std::chrono::milliseconds(2);
inline constexpr Duration min_fetch_timeout = std::chrono::seconds(2);
inline constexpr Duration max_fetch_timeout = std::chrono::seconds(10);
inline constexpr Duration max_fetch_backoff = std::chrono::seconds(4);  // for a live owner

// Returns a random delay that keeps the members from asking one of them all at once.
Duration fetch_jitter(Random& random, std::size_t members);
// Returns the pause after this many earlier requests in vain.
Duration fetch_backoff(unsigned misses, Duration limit = max_fetch_backoff);

struct Fetch {
    Bytes peer;
    std::vector<SectionId> sections;
    TimePoint started;
    Duration timeout;
};

class Fetcher {
public:
    enum class Presence : std::uint8_t { Absent, Suspect, Alive };

    explicit Fetcher(Random random) : random_(random) {}

    void set_member_count(std::size_t count) { member_count_ = count; }
    // Records whether another member can be asked. It is Absent unless it is a live musterd. Only a
    // member that `publishes` a document is known to understand the request, so the others are
    // asked only for the sections of absent owners.
    void set_peer(TimePoint now, const Bytes& name, Presence presence, bool publishes = true);
    // Schedules a request for a section, or ends its backoff.
    void want(TimePoint now, const SectionId& id);
    void cancel(const SectionId& id) { wanted_.erase(id); }

    // Returns a request that is due. Report its end with succeeded() or failed().
    std::optional<Fetch> next(TimePoint now);
    // `received` tells for each of the first sections whether its body was accepted.
    void succeeded(TimePoint now, const Fetch& fetch, const std::vector<bool>& received);
    void failed(TimePoint now, const Fetch& fetch, const std::string& error);
    // REQUIRES: next() has returned nullopt since the last change.
    TimePoint next_deadline() const { return running_ < max_fetches ? wake_ : never; }

    // Returns since when no awaited section of `member` has arrived, or `never`.
    TimePoint waiting_since(const Bytes& member) const;
    // Returns why the last request to `member` failed, or an empty string.
    std::string last_error(const Bytes& member) const;

private:
    struct Peer {
        Presence presence = Presence::Absent;
        bool publishes = true;
        Duration timeout = min_fetch_timeout;
        bool has_answered = false;
        std::string error = {};
        TimePoint avoid_until = TimePoint::min();  // for the documents of others

        bool is_slow() const { return timeout > min_fetch_timeout; }
    };
    struct Wanted {
        TimePoint since;
        TimePoint due = never;
        unsigned misses = 0;       // requests without a body, for the backoff
        unsigned relay_turns = 0;  // requests to other members since the last one to the owner
        bool has_asked_owner = false;
    };

    void expedite(TimePoint now, Wanted& wanted);
    std::vector<const SectionId*> collect_due(TimePoint now);
    bool is_owner_absent(const SectionId& id) const;
    const Bytes* choose_relay(TimePoint now, bool for_absent_owner);
    bool is_relay_turn(const SectionId& id, const Peer& relay, std::size_t due) const;
    Fetch start(TimePoint now, const Bytes& peer, std::vector<SectionId> sections);
    void finish(TimePoint now, const Fetch& fetch, const std::string& error);
    void back_off(TimePoint now, const SectionId& id, const Bytes& asked);

    Random random_;
    std::size_t member_count_ = 1;
    std::map<Bytes, Peer> peers_;
    std::map<SectionId, Wanted> wanted_;
    std::set<SectionId> in_flight_;
    std::size_t running_ = 0;
    bool is_asking_slow_peer_ = false;
    TimePoint round_ = TimePoint::min();  // when the sections that became wanted last are due
    TimePoint wake_ = never;
};

}  // namespace muster::data
