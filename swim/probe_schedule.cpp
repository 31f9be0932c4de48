#include "swim/probe_schedule.h"

#include <algorithm>
#include <array>
#include <numeric>
#include <tuple>

#include "swim/base/hash.h"

namespace muster::swim {

namespace {

// In how many rounds somebody else is sought whom a slot is worth: all of a small cluster.
constexpr std::uint64_t rounds_ahead = 64;

}  // namespace

std::size_t slot_distance(std::uint64_t round, std::size_t n) {
    const std::uint64_t m = n - 1;
    std::array<char, 16> said;
    for (unsigned i = 0; i < 8; ++i) {
        said[i] = static_cast<char>((round / m) >> (8U * i));
        said[8 + i] = static_cast<char>(std::uint64_t{n} >> (8U * i));
    }
    const std::uint64_t drawn = xxh3_64({said.data(), said.size()});
    std::uint64_t a = 1 + (drawn & 0xFFFFFFFFU) % m;
    while (std::gcd(a, m) != 1) {
        a = 1 + a % m;
    }
    return static_cast<std::size_t>(1 + (a * (round % m) + (drawn >> 32U)) % m);
}

// Where a name stands among the ranks, or would.
std::vector<Slots::Rank>::iterator Slots::place(BytesView name) {
    const std::uint64_t hash = xxh3_64(name);
    return std::partition_point(ranks_.begin(), ranks_.end(), [&](const Rank& rank) {
        return rank.hash != hash ? rank.hash < hash : rank.member->name < name;
    });
}

// False: there is nobody to rank, or we are not among them.
bool Slots::rank() {
    if (ranked_ != table_.turnover()) {
        Member* const turned = table_.last_turned();
        if (ranked_ + 1 == table_.turnover() && turned != nullptr) {
            const auto position = place(turned->name);
            if (turned->is_live()) {
                ranks_.insert(position, {xxh3_64(turned->name), turned});
            } else {
                ranks_.erase(position);
            }
        } else {
            ranks_.clear();
            for (const auto& member : table_.entries()) {
                if (member->is_live()) {
                    ranks_.push_back({xxh3_64(member->name), member.get()});
                }
            }
            std::sort(ranks_.begin(), ranks_.end(), [](const Rank& a, const Rank& b) {
                return std::tie(a.hash, a.member->name) < std::tie(b.hash, b.member->name);
            });
        }
        ranked_ = table_.turnover();
        longest_ = UINT32_MAX / 2;
        self_ = static_cast<std::size_t>(place(config_.name) - ranks_.begin());
    }
    return ranks_.size() >= 2 && self_ < ranks_.size() &&
           ranks_[self_].member->name == config_.name;
}

const Slots::Rank& Slots::after_us(std::size_t ranks) const {
    return ranks_[(self_ + ranks) % ranks_.size()];
}

// Who is suspected may not do its part: its slots fall to the next before it who is not.
std::size_t Slots::suspects_after_us() const {
    std::size_t count = 0;
    while (count + 1 < ranks_.size() && after_us(count + 1).member->state == State::Suspect) {
        ++count;
    }
    return count;
}

// The first slot of a round after a moment that belongs to us, or to one of the next `owners`.
std::optional<Slots::Slot> Slots::first_in(std::uint64_t round, std::uint64_t after,
                                           std::size_t owners) const {
    const auto interval = static_cast<std::uint64_t>(config_.probe_interval.count());
    const std::size_t distance = slot_distance(round, ranks_.size());
    std::optional<Slot> first;
    for (std::size_t owner = 0; owner <= owners; ++owner) {
        const std::uint64_t moment = round * interval + after_us(owner + distance).hash % interval;
        if (moment > after && (!first || moment < first->moment)) {
            first = Slot{moment, owner};
        }
    }
    return first;
}

std::optional<TimePoint> Slots::next(TimePoint now, unsigned score) {
    unrest_ = table_.unrest();
    if (!config_.probe_slots || !ahead_ || now.time_since_epoch() + *ahead_ < Duration::zero() ||
        !rank()) {
        return std::nullopt;
    }
    const auto interval = static_cast<std::uint64_t>(config_.probe_interval.count());
    const auto wall = static_cast<std::uint64_t>((now.time_since_epoch() + *ahead_).count());
    // We go on after the last one. If we slept, or the wall clock was changed since, we begin anew:
    // once, or whoever is asked again before a sick agent's next slot would put it off each time.
    if (taken_ > wall + interval || taken_ + (score + 2) * interval < wall) {
        taken_ = wall;
    }
    std::uint64_t round = taken_ / interval + (score > 0 ? score + 1 : 0);
    const std::size_t owners = score > 0 ? 0 : suspects_after_us();
    std::optional<Slot> slot = first_in(round, taken_, owners);
    while (!slot) {
        slot = first_in(++round, taken_, owners);
    }
    next_ = *slot;
    const auto moment = static_cast<Duration::rep>(next_.moment);
    return std::max(now, TimePoint(Duration(moment) - *ahead_));
}

// Slots leave nobody out for long. Differing views and clocks may: whoever was not probed for two
// times as many intervals as there are members comes first. By our own clock: the wall's may be put
// back again and again.
Member* Slots::overdue(std::uint32_t now, unsigned score) {
    const std::uint64_t patience = 2 * ranks_.size() * (score + 1);
    if (std::uint64_t{now - scanned_} + longest_ < patience) {
        return nullptr;
    }
    scanned_ = now;
    longest_ = 0;
    Member* first = nullptr;
    for (const Rank& rank : ranks_) {
        Member& member = *rank.member;
        if (member.probed == 0) {
            member.probed = now;  // seen for the first time
        }
        if (is_worth_asking(member) && now - member.probed >= longest_) {
            longest_ = now - member.probed;
            first = &member;
        }
    }
    return longest_ >= patience ? first : nullptr;
}

// A suspect that needs our word no more is not asked again. Else who is alone with two dead ones,
// and so takes himself for sick, may ask the first of them again and again, at growing distances.
bool Slots::is_worth_asking(const Member& member) const {
    return &member != ranks_[self_].member &&
           (member.suspicion == nullptr || member.suspicion->awaits(config_.name));
}

// Whom the slot is for; if he is not worth asking, whom one of the next rounds would be for.
Member* Slots::scheduled() const {
    const auto length = static_cast<std::uint64_t>(config_.probe_interval.count());
    const std::uint64_t round = next_.moment / length;
    const auto in = [&](std::uint64_t later) {
        return after_us(next_.owner + slot_distance(round + later, ranks_.size())).member;
    };
    Member* const first = in(0);
    if (first == ranks_[self_].member) {
        return nullptr;  // a suspect's slot was for us
    }
    for (std::uint64_t later = 0; later < rounds_ahead; ++later) {
        if (Member* const member = in(later); is_worth_asking(*member)) {
            return member;
        }
    }
    return first;
}

Member* Slots::target(TimePoint now, unsigned score) {
    taken_ = next_.moment;
    if (!rank()) {
        return nullptr;
    }
    const auto interval =
        static_cast<std::uint32_t>(now.time_since_epoch() / config_.probe_interval);
    Member* target = overdue(interval, score);
    if (target == nullptr) {
        target = scheduled();
    }
    if (target != nullptr) {
        target->probed = interval;
    }
    return target;
}

}  // namespace muster::swim
