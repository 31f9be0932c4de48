#include "agent/sim/disk.h"

#include <utility>

#include "swim/base/assert.h"

namespace muster::sim {

Disk::Due Disk::write(TimePoint now, DiskWrite&& record, Random& random) {
    queue_.push_back(std::move(record));
    return start_next(now, random);
}

Disk::Due Disk::set_health(TimePoint now, const DiskHealth& health, Random& random) {
    MUSTER_ASSERT(health.delay_mean >= health.delay_min);
    health_ = health;
    return start_next(now, random);
}

Disk::Due Disk::start_next(TimePoint now, Random& random) {
    if (writing_ || queue_.empty() || health_.stuck)
        return std::nullopt;
    writing_ = true;
    return now + health_.delay_min +
           random.below((health_.delay_mean - health_.delay_min) * 2 + Duration(1));
}

std::optional<Disk::Completion> Disk::advance(TimePoint now, Random& random) {
    writing_ = false;
    if (health_.stuck || queue_.empty())
        return std::nullopt;
    DiskWrite record = std::move(queue_.front());
    queue_.pop_front();
    Completion completion{.ticket = record.ticket, .stored = false, .next = std::nullopt};
    if (write_succeeds(record, random)) {
        completion.stored = true;
        put(std::move(record));
        if (!health_.lies)
            flush();  // writes are ordered, so all earlier ones are durable too
    }
    completion.next = start_next(now, random);
    return completion;
}

void Disk::crash(Random& random) {
    // Roll back a random suffix of the writes that were acknowledged but are not durable.
    for (std::uint64_t lost = random.below(unsynced_.size() + 1); lost > 0; --lost) {
        UndoRecord undo = std::move(unsynced_.back());
        unsynced_.pop_back();
        if (undo.value)
            records_[undo.key] = std::move(*undo.value);
        else
            records_.erase(undo.key);
        queue_.clear();  // a write cannot survive the loss of an earlier one
    }
    abandon(random);
    flush();
}

void Disk::abandon(Random& random) {
    writing_ = false;
    for (std::uint64_t kept = random.below(queue_.size() + 1); kept > 0; --kept) {
        if (fits(queue_.front()))
            put(std::move(queue_.front()));
        queue_.pop_front();
    }
    queue_.clear();
    if (!health_.lies)
        flush();
}

bool Disk::accepts_write(Random& random) const {
    return !health_.stuck && write_succeeds({.ticket = 0, .key = " ", .value = {}}, random);
}

bool Disk::write_succeeds(const DiskWrite& record, Random& random) const {
    return fits(record) && !(health_.failure > 0 && random.chance(health_.failure));
}

bool Disk::fits(const DiskWrite& record) const {
    std::size_t used = record.key.size() + record.value.size();
    for (const auto& [key, value] : records_)
        used += key == record.key ? 0 : key.size() + value.size();
    return used <= health_.capacity;
}

void Disk::put(DiskWrite&& record) {
    const auto found = records_.find(record.key);
    unsynced_.push_back({record.key, found == records_.end()
                                         ? std::nullopt
                                         : std::optional<Bytes>(std::move(found->second))});
    records_[std::move(record.key)] = std::move(record.value);
}

}  // namespace muster::sim
