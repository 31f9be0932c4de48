#include "agent/sim/host.h"

#include <algorithm>
#include <utility>

namespace muster::sim {

Bytes election_slot_key(std::size_t slot) {
    return "election-" + std::to_string(slot);
}

Bytes annex_slot_key(std::size_t slot) {
    return "annex-" + std::to_string(slot);
}

void Host::persist(const Effects& effects, TimePoint now, Duration interval, Random& random) {
    journal.record(effects);
    snapshot_dirty = snapshot_dirty || effects.snapshot_dirty;
    if (!snapshot_dirty || (!effects.left && now < snapshot_due))
        return;
    snapshot_due = now + std::max(interval, disk.health().delay_mean);
    SnapshotDelta delta = node->take_snapshot(clock.local(now), needs_full_snapshot);
    needs_full_snapshot = !disk.accepts_write(random);
    if (needs_full_snapshot)
        return;
    constexpr std::size_t max_unsynced = 8;
    unsynced.push_back(std::move(delta));
    if (unsynced.size() > max_unsynced) {
        apply(unsynced.front(), snapshot);
        unsynced.erase(unsynced.begin());
    }
    snapshot_dirty = false;
}

void Host::sync(std::size_t written) {
    for (const SnapshotDelta& delta : std::exchange(unsynced, {})) {
        if (written > 0) {
            apply(delta, snapshot);
            --written;
        }
    }
}

// A slot whose write was interrupted can be short, so it is padded with zeros.
void Host::load_election_state() {
    const auto slot = [&](std::size_t number) {
        const auto found = disk.records().find(election_slot_key(number));
        Bytes bytes = found == disk.records().end() ? Bytes() : found->second;
        bytes.resize(election::slot_size, '\0');
        return bytes;
    };
    config.election->loaded = election::choose_slot(slot(0), slot(1), config.swim.name);
    const auto annex = [&](std::size_t number) {
        const auto found = disk.records().find(annex_slot_key(number));
        return found == disk.records().end() ? BytesView() : BytesView(found->second);
    };
    election::choose_annex(annex(0), annex(1), config.election->loaded);
    slot_failed = false;
}

std::optional<bool> Host::election_write_result(const Disk::Completion& completion) {
    slot_failed = slot_failed || !completion.stored;
    if (completion.ticket == no_ticket)
        return std::nullopt;
    return !std::exchange(slot_failed, false);
}

}  // namespace muster::sim
