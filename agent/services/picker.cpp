#include "agent/services/picker.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include "agent/ring/rendezvous.h"
#include "swim/base/hash.h"

namespace muster::services {

Picker::Picker(Bytes self, Distance distance, std::uint64_t seed)
    : self_(std::move(self)), distance_(std::move(distance)), random_(seed) {}

void Picker::set_catalog(Catalog catalog) {
    catalog_ = std::move(catalog);
    std::erase_if(pools_, [this](const auto& each) { return catalog_.find(each.first).empty(); });
    for (auto& [service, pool] : pools_)
        pool.is_current = false;
}

void Picker::rebuild(Pool& pool, BytesView service) const {
    const auto by_name = [](const Candidate& a, const Candidate& b) { return a.name < b.name; };
    const std::vector<Candidate> before = std::exchange(pool.candidates, {});
    for (const Instance& instance : catalog_.find(service)) {
        if (!instance.healthy())
            continue;
        const Bytes name = instance.member + "/" + instance.name.id;
        pool.candidates.push_back({&instance, name, xxh3_64(self_ + '\0' + name)});
    }
    std::sort(pool.candidates.begin(), pool.candidates.end(), by_name);
    std::vector<Candidate*> kept;
    std::int64_t sum = 0;
    for (Candidate& candidate : pool.candidates) {
        const auto old = std::lower_bound(before.begin(), before.end(), candidate, by_name);
        if (old != before.end() && old->name == candidate.name) {
            candidate.credit = old->credit;
            sum += old->credit;
            kept.push_back(&candidate);
        }
    }
    // Centre the credits on zero, where a new instance starts. Otherwise they would drift as
    // instances come and go, and a new one would be flooded or starved.
    for (Candidate* candidate : kept)
        candidate->credit -= sum / std::ssize(kept);
    pool.members.reset();
    pool.is_current = true;
}

std::vector<const Instance*> Picker::pick(const Pick& request) {
    auto found = pools_.find(request.service);
    if (found == pools_.end()) {
        if (catalog_.find(request.service).empty())
            return {};
        found = pools_.emplace(request.service, Pool()).first;
    }
    Pool& pool = found->second;
    if (!pool.is_current)
        rebuild(pool, request.service);
    if (request.strategy == Strategy::Key)
        return pick_by_key(pool, request);

    std::vector<Candidate*> eligible;
    eligible.reserve(pool.candidates.size());
    std::size_t suspects = 0;
    for (Candidate& candidate : pool.candidates) {
        if (candidate.instance->has_tags(request.tags)) {
            eligible.push_back(&candidate);
            suspects += candidate.instance->suspect ? 1 : 0;
        }
    }
    if (suspects > 0 && skips_suspects(eligible.size(), suspects))
        std::erase_if(eligible, [](const Candidate* each) { return each->instance->suspect; });
    if (eligible.empty())
        return {};

    std::int64_t total_weight = 0;
    for (Candidate* candidate : eligible) {
        candidate->score = score_of(*candidate, request.strategy);
        total_weight += candidate->instance->weight;
    }
    const auto last =
        eligible.begin() + static_cast<std::ptrdiff_t>(std::min(request.count, eligible.size()));
    std::partial_sort(
        eligible.begin(), last, eligible.end(), [](const Candidate* a, const Candidate* b) {
            return std::pair(a->score, a->tie_break) > std::pair(b->score, b->tie_break);
        });
    if (request.strategy == Strategy::RoundRobin)
        eligible.front()->credit -= total_weight;

    std::vector<const Instance*> picked;
    for (auto each = eligible.begin(); each != last; ++each)
        picked.push_back((*each)->instance);
    return picked;
}

double Picker::score_of(Candidate& candidate, Strategy strategy) {
    const Instance& instance = *candidate.instance;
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
    if (instance.member == self_)
        return std::numeric_limits<double>::max();
    const std::optional<Duration> round_trip = distance_(instance.member);
    return round_trip ? -static_cast<double>(round_trip->count())
                      : std::numeric_limits<double>::lowest();
}

std::vector<const Instance*> Picker::pick_by_key(Pool& pool, const Pick& request) {
    if (pool.candidates.empty())
        return {};
    if (!pool.members) {
        std::vector<ring::Member> members;
        members.reserve(pool.candidates.size());
        for (const Candidate& candidate : pool.candidates)
            members.push_back({candidate.name, candidate.instance->weight, {}});
        pool.members.emplace(ring::Placement{ring::Algorithm::Rendezvous, 0}, std::move(members));
    }
    const std::uint64_t hash = xxh3_64(request.key);
    if (request.count == 1 && request.tags.empty())
        return {pool.candidates[ring::rendezvous_owner(*pool.members, hash)].instance};
    std::vector<const Instance*> picked;
    for (const std::uint32_t rank : ring::rendezvous_order(*pool.members, hash)) {
        const Instance* instance = pool.candidates[rank].instance;
        if (picked.size() < request.count && instance->has_tags(request.tags))
            picked.push_back(instance);
    }
    return picked;
}

}  // namespace muster::services
