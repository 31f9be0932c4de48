#include "agent/features/locks/mirror.h"

#include <set>

#include "swim/base/assert.h"

namespace muster::locks {

namespace {

// More than any leader has. This bounds a mirror even if its changes are forged.
constexpr std::size_t max_mirrored = 8 * max_entries;

}  // namespace

// An older snapshot, or one for an earlier run, may lack a change that was acknowledged
// (docs/internals/locks.md, M1).
bool Mirror::on_page(TimePoint now, MirrorPage page) {
    if (page.nonce != nonce_ || !is_after(page, epoch_, number_))
        return page.index + 1 == page.total;
    if (!incoming_.add(std::move(page)))
        return false;
    if (incoming_.complete()) {
        const FinalTable table = incoming_.table();
        epoch_ = incoming_.epoch();
        number_ = incoming_.number();
        grace_ = table.grace;
        installed_at_ = now;
        entries_.clear();
        for (const TableEntry& entry : table.entries)
            apply({entry, now});
        early_.clear();
        incoming_ = {};
    }
    return true;
}

void Mirror::on_update(TimePoint now, const MirrorUpdate& update) {
    if (number_ == 0 || update.epoch != epoch_)
        return;
    ChangeNumber number = update.number;
    for (const TableEntry& entry : update.entries) {
        ++number;
        if (number > number_ && number - number_ <= max_unacknowledged)
            early_.emplace(number, Received{entry, now});
    }
    while (!early_.empty() && early_.begin()->first == number_ + 1 &&
           entries_.size() < max_mirrored) {
        number_ = early_.begin()->first;
        apply(early_.begin()->second);
        early_.erase(early_.begin());
    }
}

void Mirror::apply(const Received& change) {
    const std::pair key(change.entry.name, change.entry.id);
    if (change.entry.left_ms == 0)
        entries_.erase(key);
    else
        entries_.insert_or_assign(key, change);
}

MirrorAck Mirror::ack(election::VoterId self) const {
    return {epoch_, number_, self, nonce_, incoming_.number(), incoming_.first_missing()};
}

// A grace period allows for the drift of any clock, so it can run on this one.
TableSnapshot Mirror::snapshot(TimePoint now, const Epoch& epoch) const {
    if (number_ == 0 || epoch != epoch_)
        return {};
    FinalTable table{grace_, {}};
    for (std::uint32_t& left_ms : table.grace.ms)
        left_ms = ms_until(now, installed_at_ + std::chrono::milliseconds(left_ms));
    for (const auto& [key, received] : entries_) {
        TableEntry& entry = table.entries.emplace_back(received.entry);
        if (entry.age_ms) {
            *entry.age_ms +=
                static_cast<std::uint64_t>((now - received.at) / std::chrono::milliseconds(1));
        }
    }
    return TableSnapshot(epoch, number_, 0, table);
}

void Mirror::check() const {
    // Changes count only on top of a complete snapshot (rule 15), which is installed at once.
    MUSTER_ASSERT(number_ != 0 || (entries_.empty() && early_.empty()));
    MUSTER_ASSERT(number_ >> 32U == epoch_.term && !incoming_.complete());
    // A change waits only behind a gap.
    for (const auto& [number, change] : early_)
        MUSTER_ASSERT(number > number_ + 1 && number - number_ <= max_unacknowledged);
    // The leader once had exactly this table, so its holders have distinct slots and tokens.
    std::set<std::pair<BytesView, std::uint32_t>> slots;
    std::set<Token> tokens;
    std::size_t holders = 0;
    for (const auto& [key, received] : entries_) {
        const TableEntry& entry = received.entry;
        MUSTER_ASSERT(key.first == entry.name && key.second == entry.id && entry.left_ms != 0);
        if (entry.token != 0) {
            ++holders;
            slots.emplace(entry.name, entry.slot);
            tokens.insert(entry.token);
        }
    }
    MUSTER_ASSERT(slots.size() == holders && tokens.size() == holders);
}

}  // namespace muster::locks
