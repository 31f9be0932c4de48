#include "agent/features/services/picker.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include "agent/core/ring/rendezvous.h"
#include "swim/base/hash.h"

namespace muster::services {
namespace {

bool admits(Catalog::Ref ref, Catalog::Match match, Picked& picked) {
    if (match == Catalog::Match::Undescribed)
        picked.undescribed = ref;
    return match == Catalog::Match::Yes;
}

}  // namespace

Picker::Picker(Bytes self, Distance distance, std::uint64_t seed)
    : self_(std::move(self)), distance_(std::move(distance)), random_(seed) {}

void Picker::set_catalog(std::shared_ptr<const Catalog> catalog) {
    catalog_ = std::move(catalog);
    // Services come and go. Dropping the pool of one that still exists only resets its credits.
    constexpr std::size_t max_pools = 4096;
    if (pools_.size() > max_pools) {
        std::erase_if(pools_, [this](const auto& each) {
            return picks_ - each.second.last_pick >= max_pools / 2;
        });
    }
    for (auto& [service, pool] : pools_) {
        pool.is_current = false;
        pool.by_key.reset();
        pool.matches.clear();
    }
}

Bytes Picker::name_of(Catalog::Ref ref) const {
    return (catalog_->member(ref) + "/").append(catalog_->id(ref));
}

void Picker::rebuild(Pool& pool, const std::vector<Catalog::Ref>& refs) const {
    const auto by_hash = [](const Candidate& a, const Candidate& b) {
        return a.tie_break > b.tie_break;
    };
    const std::vector<Candidate> before = std::exchange(pool.candidates, {});
    pool.candidates.reserve(refs.size());
    pool.extras = 0;
    for (const Catalog::Ref ref : refs) {
        if (ref.tier == Tier::Unusable)
            continue;
        pool.candidates.push_back({ref, xxh3_64(self_ + '\0' + name_of(ref))});
        pool.extras += ref.extra ? 1 : 0;
    }
    std::ranges::sort(pool.candidates, by_hash);
    std::vector<Candidate*> kept;
    std::int64_t sum = 0;
    for (Candidate& candidate : pool.candidates) {
        const auto old = std::ranges::lower_bound(before, candidate, by_hash);
        if (old != before.end() && old->tie_break == candidate.tie_break) {
            candidate.credit = old->credit;
            sum += old->credit;
            kept.push_back(&candidate);
        }
    }
    // Centre the credits on zero, where a new instance starts. Otherwise they would drift as
    // instances come and go, and a new one would be flooded or starved.
    for (Candidate* candidate : kept)
        candidate->credit -= sum / std::ssize(kept);
    pool.is_current = true;
}

// Returns null if no member offers the service.
Picker::Pool* Picker::current_pool(BytesView service) {
    const auto found = pools_.find(service);
    if (found != pools_.end() && found->second.is_current)
        return &found->second;
    const std::vector<Catalog::Ref> refs = catalog_->candidates(service);
    if (refs.empty()) {
        if (found != pools_.end())
            pools_.erase(found);
        return nullptr;
    }
    Pool& pool = pools_[Bytes(service)];
    rebuild(pool, refs);
    return &pool;
}

Picked Picker::pick(const Pick& request) {
    Pool* const pool = current_pool(request.service);
    if (pool == nullptr)
        return {.is_offered = false};
    pool->last_pick = ++picks_;
    apply_filter(*pool, request.filter);
    Picked picked = request.strategy == Strategy::Key ? pick_by_key(*pool, request)
                                                      : pick_by_score(*pool, request);
    for (Catalog::Ref& ref : picked.instances)
        ref.health = Health::Healthy;  // it may be a reserve
    return picked;
}

void Picker::apply_filter(Pool& pool, const Filter& filter) const {
    if (filter.empty() || (pool.filter == filter && !pool.matches.empty()))
        return;
    pool.filter = filter;
    pool.matches.clear();
    for (const Candidate& candidate : pool.candidates)
        pool.matches.push_back(catalog_->match(candidate.ref, filter));
}

Picked Picker::pick_by_score(Pool& pool, const Pick& request) {
    struct Scored {
        Candidate* candidate = nullptr;
        double score = 0;  // the highest wins
    };
    Picked picked;
    std::vector<Scored> eligible;
    eligible.reserve(pool.candidates.size());
    const bool admits_all = request.filter.empty();
    for (std::size_t i = 0; i < pool.candidates.size(); ++i) {
        Candidate& candidate = pool.candidates[i];
        if (admits_all || admits(candidate.ref, pool.matches[i], picked))
            eligible.push_back({&candidate});
    }
    keep_targets(
        eligible, [](const Scored& each) { return each.candidate->ref.tier; },
        [this](const Scored& each) { return catalog_->is_suspect(each.candidate->ref); });
    if (eligible.empty())
        return picked;

    std::int64_t total_weight = 0;
    for (Scored& each : eligible) {
        each.score = score_of(*each.candidate, request.strategy);
        total_weight += each.candidate->ref.weight;
    }
    const auto last =
        eligible.begin() + static_cast<std::ptrdiff_t>(std::min(request.count, eligible.size()));
    std::ranges::partial_sort(eligible, last, [](const Scored& a, const Scored& b) {
        return std::pair(a.score, a.candidate->tie_break) >
               std::pair(b.score, b.candidate->tie_break);
    });
    if (request.strategy == Strategy::RoundRobin)
        eligible.front().candidate->credit -= total_weight;

    for (auto each = eligible.begin(); each != last; ++each)
        picked.instances.push_back(each->candidate->ref);
    return picked;
}

double Picker::score_of(Candidate& candidate, Strategy strategy) {
    const Catalog::Ref instance = candidate.ref;
    if (strategy == Strategy::RoundRobin) {
        candidate.credit += instance.weight;
        return static_cast<double>(candidate.credit);
    }
    if (strategy == Strategy::Random) {
        // Weighted sampling without replacement: each instance draws an exponentially distributed
        // time whose rate is its weight, and the earliest wins.
        const double uniform = static_cast<double>((random_.next() >> 11U) + 1) * 0x1p-53;
        return std::log(uniform) / instance.weight;
    }
    if (catalog_->member(instance) == self_)
        return std::numeric_limits<double>::max();
    const std::optional<Duration> round_trip = distance_(catalog_->member(instance));
    return round_trip ? -static_cast<double>(round_trip->count())
                      : std::numeric_limits<double>::lowest();
}

// All agents must agree on a key's instance, including those that lack some document, prefer
// other members or cannot reach the instance.
Picker::KeyPool Picker::make_key_pool(BytesView service) const {
    std::map<Bytes, Catalog::Ref> by_name;
    for (Catalog::Ref ref : catalog_->candidates(service, Catalog::Scope::Tagged)) {
        if (ref.health == Health::Unreachable)
            ref.tier = Tier::Preferred;
        if (ref.tier != Tier::Unusable)
            by_name.emplace(name_of(ref), ref);
    }
    std::vector<Catalog::Ref> refs;
    std::vector<ring::Member> members;
    for (const auto& [name, ref] : by_name) {
        refs.push_back(ref);
        members.push_back({name, ref.weight, {}});
    }
    const bool has_reserves =
        std::ranges::any_of(refs, [](auto ref) { return ref.tier == Tier::Reserve; });
    return {std::move(refs),
            ring::MemberSet(ring::Placement{ring::Algorithm::Rendezvous, 0}, std::move(members)),
            has_reserves};
}

Picked Picker::pick_by_key(Pool& pool, const Pick& request) const {
    if (!pool.by_key)
        pool.by_key.emplace(make_key_pool(request.service));
    const KeyPool& tagged = *pool.by_key;
    Picked picked{.ignored_extras = pool.extras};
    if (!request.filter.empty()) {
        for (std::size_t i = 0; i < pool.candidates.size(); ++i)
            if (pool.candidates[i].ref.extra && pool.matches[i] != Catalog::Match::Yes)
                --picked.ignored_extras;
    }
    if (tagged.refs.empty())
        return picked;
    const std::uint64_t hash = xxh3_64(request.key);
    if (request.count == 1 && request.filter.empty() && !tagged.has_reserves) {
        picked.instances.push_back(tagged.refs[ring::rendezvous_owner(tagged.members, hash)]);
        return picked;
    }
    std::vector<Catalog::Ref> reserves;
    for (const std::uint32_t rank : ring::rendezvous_order(tagged.members, hash)) {
        const Catalog::Ref ref = tagged.refs[rank];
        std::vector<Catalog::Ref>& list = ref.tier == Tier::Reserve ? reserves : picked.instances;
        if (list.size() < request.count &&
            admits(ref, catalog_->match(ref, request.filter), picked)) {
            list.push_back(ref);
        }
    }
    if (picked.instances.empty())
        picked.instances = std::move(reserves);
    return picked;
}

}  // namespace muster::services
