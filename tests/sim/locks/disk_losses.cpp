#include "tests/sim/locks/disk_losses.h"

#include <algorithm>
#include <utility>

#include "agent/core/election/election.h"

namespace muster::sim {

election::HardState state_on_disk(const World& world, HostId voter) {
    const Disk::Records& records = world.disk(voter).records();
    const auto read = [&records](const Bytes& key) {
        const auto found = records.find(key);
        return found == records.end() ? BytesView() : BytesView(found->second);
    };
    election::LoadedState loaded = election::choose_slot(
        read(election_slot_key(0)), read(election_slot_key(1)), world.name(voter));
    election::choose_annex(read(annex_slot_key(0)), read(annex_slot_key(1)), loaded);
    return loaded.slot ? loaded.slot->state : election::HardState{};
}

void DiskLosses::start() {
    world_.after(random_.below(Duration(std::chrono::milliseconds(1500))), [this] { next(); });
}

void DiskLosses::next() {
    if (stopped_)
        return;
    start();
    const auto voter = static_cast<HostId>(random_.below(agents_.voters()));
    const auto snapshot = snapshots_.find(voter);
    if (snapshot == snapshots_.end()) {
        if (state_on_disk(world_, voter).longest_promise_ms != 0)
            snapshots_[voter] = world_.disk(voter).records();
    } else if (world_.running(voter) && has_current_majority_without(voter)) {
        ++single_losses_;
        checker_.on_disk_lost();
        restart_with(voter, random_.chance(0.8) ? snapshot->second : Disk::Records());
        snapshots_.erase(snapshot);
    }
}

// A voter is current if it is in the newest record, and has stored that in the newest term.
bool DiskLosses::has_current_majority_without(HostId lost) const {
    election::HardState newest;
    election::Term term = 0;
    for (HostId voter = 0; voter < agents_.voters(); ++voter) {
        election::HardState state = state_on_disk(world_, voter);
        term = std::max(term, state.term);
        if (state.key() > newest.key())
            newest = std::move(state);
    }
    if (!newest.record || newest.record->in_flight() || newest.key().term != term)
        return false;
    return majority(*newest.record, [&](election::VoterId id) {
        for (HostId voter = 0; voter < agents_.voters(); ++voter) {
            const election::HardState state = state_on_disk(world_, voter);
            if (voter != lost && state.id == id && state.key() == newest.key())
                return true;
        }
        return false;
    });
}

void DiskLosses::wipe_all() {
    checker_.on_voters_wiped();
    for (HostId voter = 0; voter < agents_.voters(); ++voter)
        restart_with(voter, {});
}

void DiskLosses::restart_with(HostId voter, Disk::Records records) {
    if (world_.running(voter))
        world_.kill(voter);
    world_.replace_records(voter, std::move(records));
    world_.boot(voter);
}

}  // namespace muster::sim
