// Picker chooses among the healthy instances of a service (docs/services.md, "Picking"). It keeps
// the credits of the round robin, and carries them over to the next catalog. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "agent/ring/member_set.h"
#include "agent/services/catalog.h"
#include "swim/base/random.h"
#include "swim/base/time.h"

namespace muster::services {

enum class Strategy : std::uint8_t { RoundRobin, Random, Nearest, Key };

struct Pick {
    BytesView service = {};
    Strategy strategy = Strategy::RoundRobin;
    BytesView key = {};       // for Strategy::Key
    std::size_t count = 1;    // at least 1
    cluster::Tags tags = {};  // see Instance::has_tags()
};

class Picker {
public:
    // Returns the estimated round trip to another member, or nullopt if it is unknown.
    using Distance = std::function<std::optional<Duration>(const Bytes& member)>;

    // `self` is this agent's name.
    Picker(Bytes self, Distance distance, std::uint64_t seed);

    void set_catalog(Catalog catalog);
    const Catalog& catalog() const { return catalog_; }

    // Returns up to `request.count` distinct instances, the best first. They point into catalog().
    std::vector<const Instance*> pick(const Pick& request);

private:
    struct Candidate {
        const Instance* instance = nullptr;
        Bytes name;                   // MEMBER/ID
        std::uint64_t tie_break = 0;  // differs between agents, so that they do not pick in step
        std::int64_t credit = 0;
        double score = 0;  // in the current pick; the highest wins
    };
    // The healthy instances of one service. It is built by the first pick after each new catalog.
    struct Pool {
        bool is_current = false;
        std::vector<Candidate> candidates;       // sorted by name
        std::optional<ring::MemberSet> members;  // in the same order; built for the first key
    };

    void rebuild(Pool& pool, BytesView service) const;
    static std::vector<const Instance*> pick_by_key(Pool& pool, const Pick& request);
    double score_of(Candidate& candidate, Strategy strategy);

    Bytes self_;
    Distance distance_;
    Random random_;
    Catalog catalog_;
    std::map<Bytes, Pool, std::less<>> pools_;  // only of services in the catalog
};

}  // namespace muster::services
