// VoterFile models a voter's `election.state` and `election.annex` for every test driver of the
// election. The driver decides when a write ends and how far it gets.
#pragma once

#include <array>
#include <cstdint>

#include "agent/core/election/election.h"

namespace muster::election {

class VoterFile {
public:
    enum class Progress : std::uint8_t { None, TornFirstSlot, FirstSlot, Complete };

    VoterFile() = default;
    explicit VoterFile(const HardState& state) {
        slots_[0] = slots_[1] = encode_slot(state, 1);
        if (state.annex())
            annexes_[0] = annexes_[1] = state.annex()->bytes();
    }

    // Returns the file of `voter` just after the bootstrap that created `record`.
    static VoterFile bootstrapped(const Record& record, const Voter& voter) {
        HardState state;
        state.name = voter.name;
        state.id = voter.id;
        state.term = 1;
        state.record = record;
        return VoterFile(state);
    }

    void apply(const Write& write, Progress progress = Progress::Complete) {
        // The annex is written first, so a write that got no further tears it, unless it is
        // complete.
        if (write.annex && annexes_[write.annex_slot] != write.annex->bytes())
            annexes_[write.annex_slot] = progress == Progress::None ? "torn" : write.annex->bytes();
        Bytes& first = slots_[write.first];
        Bytes& second = slots_[1 - write.first];
        if (progress != Progress::None)
            first = write.slot;
        // A crash cannot tear a write that has already completed.
        if (progress == Progress::TornFirstSlot && second != write.slot)
            first.replace(slot_size / 2, slot_size / 2, slot_size / 2, '\x55');
        if (progress == Progress::Complete)
            second = write.slot;
        if (progress == Progress::Complete && write.annex)
            annexes_[1 - write.annex_slot] = write.annex->bytes();
    }

    void damage_annex() { annexes_[0] = annexes_[1] = "damaged"; }
    void damage_annex(std::size_t slot) { annexes_.at(slot) = "damaged"; }

    // These return what the voter called `name` would read if it started now.
    LoadedState load(BytesView name) const {
        LoadedState loaded = choose_slot(slots_[0], slots_[1], name);
        choose_annex(annexes_[0], annexes_[1], loaded);
        return loaded;
    }
    HardState state(BytesView name) const {
        const LoadedState loaded = load(name);
        return loaded.slot ? loaded.slot->state : HardState{};
    }

private:
    std::array<Bytes, 2> annexes_;
    std::array<Bytes, 2> slots_ = {Bytes(slot_size, '\0'), Bytes(slot_size, '\0')};
};

// Returns the first record of a cluster with `target` voters. The caller adds the voters.
inline Record bootstrap_record(ClusterId cluster, std::size_t target, const Timing& timing) {
    Record record;
    record.key = {1, 1};
    record.cluster = cluster;
    record.target = static_cast<std::uint8_t>(target);
    record.lease_ms = timing.lease_ms;
    record.drift_ppm = timing.drift_ppm;
    return record;
}

}  // namespace muster::election
