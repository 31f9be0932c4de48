#include "agent/core/election/standbys.h"

#include <algorithm>

#include "agent/core/election/field_codec.h"
#include "swim/base/hash.h"

namespace muster::election {

std::optional<std::vector<std::uint64_t>> Standbys::encode_held(const std::vector<Bytes>& names) {
    if (names.size() > max_list_size)
        return std::nullopt;
    std::vector<std::uint64_t> hashes;
    hashes.reserve(names.size());
    for (const Bytes& name : names)
        hashes.push_back(xxh3_64(name));
    return hashes;
}

void Standbys::on_waiting(TimePoint now, BytesView name) {
    std::erase_if(waiting_, [now](const auto& each) { return now >= each.second.expires; });
    if (name.size() <= max_text && (waiting_.size() < max_waiting || waiting_.contains(name)))
        waiting_[Bytes(name)].expires = now + expiry;
}

void Standbys::on_held(TimePoint now, Term term, const std::vector<std::uint64_t>& held) {
    const bool continuous = term == held_term_ && now < held_at_ + expiry;
    held_term_ = term;
    held_at_ = now;
    for (auto& [name, waiter] : waiting_)
        if (std::ranges::contains(held, xxh3_64(name)))
            waiter.missing_since = never;
        else if (!continuous || waiter.missing_since == never)
            waiter.missing_since = now;
}

std::vector<Bytes> Standbys::stranded(TimePoint now, Term term) const {
    std::vector<Bytes> names;
    if (term != held_term_ || now >= held_at_ + expiry)
        return names;
    for (const auto& [name, waiter] : waiting_)
        if (now < waiter.expires && waiter.missing_since <= held_at_ - stranded_after)
            names.push_back(name);
    return names;
}

std::optional<std::vector<Bytes>> Standbys::report(TimePoint now, Term term) const {
    std::vector<Bytes> names = stranded(now, term);
    if (names.empty())
        return std::nullopt;
    names.resize(std::min(names.size(), max_reported));
    return names;
}

void Standbys::on_report(TimePoint now, const Bytes& voter, const std::vector<Bytes>& names) {
    std::erase_if(reports_, [now](const auto& each) { return now >= each.second.expires; });
    reports_[voter] = {now + expiry, names};
}

std::vector<StrandedStandby> Standbys::reported(TimePoint now,
                                                const std::vector<Bytes>& held) const {
    std::vector<StrandedStandby> all;
    for (const auto& [voter, each] : reports_) {
        for (const Bytes& name : each.names)
            if (now < each.expires && !std::ranges::contains(held, name))
                all.push_back({name, voter});
    }
    return all;
}

}  // namespace muster::election
