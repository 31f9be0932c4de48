#include "swim/probe_schedule.h"

#include <algorithm>
#include <array>
#include <numeric>
#include <tuple>

#include "swim/base/byte_order.h"
#include "swim/base/hash.h"

namespace muster::swim {

namespace {

// How many later rounds to search for a target worth probing. Covers all of a small cluster.
constexpr std::uint64_t rounds_ahead = 64;

}  // namespace

std::size_t slot_distance(std::uint64_t round, std::size_t n) {
    const std::uint64_t m = n - 1;
    std::array<char, 16> input;
    store_little_endian(round / m, 8, input.data());
    store_little_endian(n, 8, input.data() + 8);
    const std::uint64_t hash = xxh3_64({input.data(), input.size()});
    std::uint64_t a = 1 + (hash & 0xFFFFFFFFU) % m;
    while (std::gcd(a, m) != 1)
        a = 1 + a % m;
    return static_cast<std::size_t>(1 + (a * (round % m) + (hash >> 32U)) % m);
}

// Returns the position of `name` in ranks_, or where it would be inserted.
std::vector<ProbeSchedule::Rank>::iterator ProbeSchedule::find_rank(BytesView name) {
    const std::uint64_t hash = xxh3_64(name);
    return std::ranges::partition_point(ranks_, [&](const Rank& rank) {
        return rank.hash != hash ? rank.hash < hash : rank.member->name < name;
    });
}

// Brings ranks_ up to date. Returns false if this node is not live, or is the only live member.
bool ProbeSchedule::rank() {
    if (ranked_version_ != table_.live_version()) {
        Member* const changed = table_.last_changed();
        if (ranked_version_ + 1 == table_.live_version() && changed != nullptr) {
            const auto position = find_rank(changed->name);
            if (changed->is_live())
                ranks_.insert(position, {xxh3_64(changed->name), changed});
            else
                ranks_.erase(position);
        } else {
            ranks_.clear();
            for (const auto& member : table_.entries())
                if (member->is_live())
                    ranks_.push_back({xxh3_64(member->name), member.get()});
            std::ranges::sort(ranks_, [](const Rank& a, const Rank& b) {
                return std::tie(a.hash, a.member->name) < std::tie(b.hash, b.member->name);
            });
        }
        ranked_version_ = table_.live_version();
        oldest_age_ = UINT32_MAX / 2;
        self_ = static_cast<std::size_t>(find_rank(config_.name) - ranks_.begin());
    }
    return ranks_.size() >= 2 && self_ < ranks_.size() &&
           ranks_[self_].member->name == config_.name;
}

const ProbeSchedule::Rank& ProbeSchedule::after_us(std::size_t ranks) const {
    return ranks_[(self_ + ranks) % ranks_.size()];
}

// Counts the consecutive suspects ranked after this node. A suspect may be unable to probe, so the
// nearest alive member before it takes over its slots.
std::size_t ProbeSchedule::suspects_after_us() const {
    std::size_t count = 0;
    while (count + 1 < ranks_.size() && after_us(count + 1).member->state == State::Suspect)
        ++count;
    return count;
}

// Returns the first slot in `round` later than `after` that belongs to this node or to one of the
// next `owners` ranks.
std::optional<ProbeSchedule::Slot> ProbeSchedule::first_in(std::uint64_t round, std::uint64_t after,
                                                           std::size_t owners) const {
    const auto interval = static_cast<std::uint64_t>(config_.probe_interval.count());
    const std::size_t distance = slot_distance(round, ranks_.size());
    std::optional<Slot> first;
    for (std::size_t owner = 0; owner <= owners; ++owner) {
        const std::uint64_t wall_time =
            round * interval + after_us(owner + distance).hash % interval;
        if (wall_time > after && (!first || wall_time < first->wall_time))
            first = Slot{wall_time, owner};
    }
    return first;
}

std::optional<TimePoint> ProbeSchedule::next(TimePoint now, unsigned score) {
    suspects_version_ = table_.suspects_version();
    if (!config_.probe_slots || !wall_offset_ ||
        now.time_since_epoch() + *wall_offset_ < Duration::zero() || !rank()) {
        return std::nullopt;
    }
    const auto interval = static_cast<std::uint64_t>(config_.probe_interval.count());
    const auto wall = static_cast<std::uint64_t>((now.time_since_epoch() + *wall_offset_).count());
    // Continue after the last slot, or restart from now after a pause or a wall clock change. The
    // restart is stored. Otherwise, with a nonzero score, every call would postpone the next slot.
    if (last_slot_ > wall + interval || last_slot_ + (score + 2) * interval < wall)
        last_slot_ = wall;
    std::uint64_t round = last_slot_ / interval + (score > 0 ? score + 1 : 0);
    const std::size_t owners = score > 0 ? 0 : suspects_after_us();
    std::optional<Slot> slot = first_in(round, last_slot_, owners);
    while (!slot)
        slot = first_in(++round, last_slot_, owners);
    next_ = *slot;
    const auto wall_time = static_cast<Duration::rep>(next_.wall_time);
    return std::max(now, TimePoint(Duration(wall_time) - *wall_offset_));
}

// Returns a member that has not been probed for 2n (score + 1) intervals, or null. The schedule
// alone never skips a member for long, but differing member lists or clocks can. This uses our own
// clock, because the wall clock may be set back repeatedly.
Member* ProbeSchedule::overdue(std::uint32_t now, unsigned score) {
    const std::uint64_t max_age = 2 * ranks_.size() * (score + 1);
    if (std::uint64_t{now - scanned_} + oldest_age_ < max_age)
        return nullptr;
    scanned_ = now;
    oldest_age_ = 0;
    Member* first = nullptr;
    for (const Rank& rank : ranks_) {
        Member& member = *rank.member;
        if (member.last_probed == 0)
            member.last_probed = now;  // seen for the first time
        if (is_worth_probing(member) && now - member.last_probed >= oldest_age_) {
            oldest_age_ = now - member.last_probed;
            first = &member;
        }
    }
    return oldest_age_ >= max_age ? first : nullptr;
}

// Skips suspects whose suspicion this node can no longer confirm. Otherwise a node that is alone
// with two dead members, and so has a high awareness score, might keep probing the first one at
// growing intervals and find the second one late.
bool ProbeSchedule::is_worth_probing(const Member& member) const {
    return &member != ranks_[self_].member &&
           (member.suspicion == nullptr || member.suspicion->would_confirm(config_.name));
}

// Returns the slot's target. If that member is not worth probing, returns the first target of a
// later round that is.
Member* ProbeSchedule::scheduled() const {
    const auto length = static_cast<std::uint64_t>(config_.probe_interval.count());
    const std::uint64_t round = next_.wall_time / length;
    const auto in = [&](std::uint64_t later) {
        return after_us(next_.owner + slot_distance(round + later, ranks_.size())).member;
    };
    Member* const first = in(0);
    if (first == ranks_[self_].member)
        return nullptr;  // the slot was taken over from a suspect, and we are its target
    for (std::uint64_t later = 0; later < rounds_ahead; ++later)
        if (Member* const member = in(later); is_worth_probing(*member))
            return member;
    return first;
}

Member* ProbeSchedule::target(TimePoint now, unsigned score) {
    last_slot_ = next_.wall_time;
    if (!rank())
        return nullptr;
    const auto interval =
        static_cast<std::uint32_t>(now.time_since_epoch() / config_.probe_interval);
    Member* target = overdue(interval, score);
    if (target == nullptr)
        target = scheduled();
    if (target != nullptr)
        target->last_probed = interval;
    return target;
}

}  // namespace muster::swim
