// Picker chooses among the healthy instances of a service (docs/internals/routing.md, "Picking").
// It keeps the credits of the round robin, and carries them over to the next catalog. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "agent/core/ring/member_set.h"
#include "agent/features/services/catalog.h"
#include "swim/base/random.h"
#include "swim/base/time.h"

namespace muster::services {

enum class Strategy : std::uint8_t { RoundRobin, Random, Nearest, Key };

struct Pick {
    BytesView service = {};
    Strategy strategy = Strategy::RoundRobin;
    BytesView key = {};     // for Strategy::Key
    std::size_t count = 1;  // at least 1
    Filter filter = {};
};

struct Picked {
    std::vector<Catalog::Ref> instances = {};  // distinct, the best first
    std::size_t ignored_extras = 0;  // matching instances that a pick by key did not consider
    std::optional<Catalog::Ref> undescribed = {};  // a candidate that the filter could not judge
    bool is_offered = true;                        // the service has an instance, even if unhealthy
};

class Picker {
public:
    // Returns the estimated round trip to another member, or nullopt if it is unknown.
    using Distance = std::function<std::optional<Duration>(const Bytes& member)>;

    // `self` is this agent's name.
    Picker(Bytes self, Distance distance, std::uint64_t seed);

    void set_catalog(std::shared_ptr<const Catalog> catalog);
    const Catalog& catalog() const { return *catalog_; }

    // Returns up to `request.count` instances of catalog().
    Picked pick(const Pick& request);

private:
    struct Candidate {
        Catalog::Ref ref;
        // Identifies the instance across catalogs. It differs between agents, so that they do not
        // pick in step.
        std::uint64_t tie_break = 0;
        std::int64_t credit = 0;
    };
    // The usable instances with a tag, sorted by MEMBER/ID.
    struct KeyPool {
        std::vector<Catalog::Ref> refs;
        ring::MemberSet members;
        bool has_reserves = false;
    };
    // The usable instances of one service. It is built by the first pick after each new catalog.
    struct Pool {
        bool is_current = false;
        std::vector<Candidate> candidates;  // the greatest tie_break first
        std::size_t extras = 0;
        std::optional<KeyPool> by_key;  // built for the first key
        // The last filter, and its result for each candidate. Clients tend to repeat it.
        Filter filter;
        std::vector<Catalog::Match> matches;
        std::uint64_t last_pick = 0;
    };

    Pool* current_pool(BytesView service);
    void rebuild(Pool& pool, const std::vector<Catalog::Ref>& refs) const;
    Bytes name_of(Catalog::Ref ref) const;
    void apply_filter(Pool& pool, const Filter& filter) const;
    KeyPool make_key_pool(BytesView service) const;
    Picked pick_by_key(Pool& pool, const Pick& request) const;
    Picked pick_by_score(Pool& pool, const Pick& request);
    double score_of(Candidate& candidate, Strategy strategy);

    Bytes self_;
    Distance distance_;
    Random random_;
    std::shared_ptr<const Catalog> catalog_ = std::make_shared<const Catalog>();
    std::map<Bytes, Pool, std::less<>> pools_;
    std::uint64_t picks_ = 0;
};

}  // namespace muster::services
