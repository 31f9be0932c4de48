#include "agent/core/election/handover.h"

#include <algorithm>
#include <set>

#include "swim/base/assert.h"

namespace muster::election {

void Handover::begin_term() {
    holders_.clear();
    resignation_.reset();
}

bool Handover::hold(HolderId holder, BytesView name, TimePoint lease_end) {
    const auto known = holders_.find(holder);
    if (known != holders_.end()) {
        if (known->second.name != name)
            return false;
        known->second.end = std::max(known->second.end, lease_end);
        return true;
    }
    if (holders_.size() >= max_holders || std::ranges::any_of(holders_, [name](const auto& each) {
            return each.second.name == name;
        })) {
        return false;
    }
    holders_[holder] = {Bytes(name), lease_end};
    return true;
}

void Handover::extend_active(TimePoint now, TimePoint lease_end) {
    for (auto& [id, holder] : holders_)
        if (now < holder.end)
            holder.end = std::max(holder.end, lease_end);
}

void Handover::released(HolderId holder) {
    holders_.erase(holder);
}

bool Handover::any_active(TimePoint now) const {
    return std::ranges::any_of(holders_, [now](const auto& each) { return now < each.second.end; });
}

bool Handover::holding(HolderId holder, TimePoint now) const {
    const auto known = holders_.find(holder);
    return known != holders_.end() && now < known->second.end;
}

bool Handover::vanished(BytesView name, TimePoint now) const {
    return std::ranges::any_of(holders_, [name, now](const auto& each) {
        return each.second.name == name && now >= each.second.end;
    });
}

std::vector<HolderId> Handover::holders() const {
    std::vector<HolderId> all;
    all.reserve(holders_.size());
    for (const auto& [id, holder] : holders_)
        all.push_back(id);
    return all;
}

std::optional<Bytes> Handover::name_of(HolderId holder) const {
    const auto known = holders_.find(holder);
    return known == holders_.end() ? std::nullopt : std::optional(known->second.name);
}

std::vector<Bytes> Handover::held_names(TimePoint now) const {
    std::vector<Bytes> names;
    for (const auto& [id, holder] : holders_)
        if (now < holder.end)
            names.push_back(holder.name);
    return names;
}

TimePoint Handover::last_end() const {
    TimePoint last = TimePoint::min();
    for (const auto& [id, holder] : holders_)
        last = std::max(last, holder.end);
    return last;
}

void Handover::check() const {
    MUSTER_ASSERT(holders_.size() <= max_holders);
    // A name has one holder in a term, even after that holder has vanished (F12).
    std::set<BytesView> names;
    for (const auto& [id, holder] : holders_)
        names.insert(holder.name);
    MUSTER_ASSERT(names.size() == holders_.size());
}

}  // namespace muster::election
