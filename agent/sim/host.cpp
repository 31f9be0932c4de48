#include "agent/sim/host.h"

#include <algorithm>
#include <utility>

namespace muster::sim {

Bytes election_slot_key(std::size_t slot) {
    return "election-" + std::to_string(slot);
}

void Host::keep(const Effects& effects, TimePoint now, Duration every, Random& chance) {
    constexpr std::size_t journaled = 1000;
    told.insert(told.end(), effects.user_events.begin(), effects.user_events.end());
    if (told.size() > journaled) {
        told.erase(told.begin(), told.end() - journaled);
    }
    has_unkept = has_unkept || effects.remember;
    if (!has_unkept || (!effects.left && now < keep_due)) {
        return;
    }
    keep_due = now + std::max(every, disk.health().delay_mean);
    MemoryChange change = node->remember(clock.local(now), keeps_whole);
    keeps_whole = !disk.takes(chance);
    if (keeps_whole) {
        return;
    }
    constexpr std::size_t in_the_page_cache = 8;
    unsynced.push_back(std::move(change));
    if (unsynced.size() > in_the_page_cache) {
        apply(unsynced.front(), memory);
        unsynced.erase(unsynced.begin());
    }
    has_unkept = false;
}

void Host::sync(std::size_t written) {
    for (const MemoryChange& change : std::exchange(unsynced, {})) {
        if (written > 0) {
            apply(change, memory);
            --written;
        }
    }
}

// A slot whose write was interrupted can be short, so it is padded with zeros.
void Host::find_election() {
    const auto slot = [&](std::size_t number) {
        const auto found = disk.records().find(election_slot_key(number));
        Bytes bytes = found == disk.records().end() ? Bytes() : found->second;
        bytes.resize(election::slot_size, '\0');
        return bytes;
    };
    config.election->found = election::choose(slot(0), slot(1), config.swim.name);
    slot_failed = false;
}

std::optional<bool> Host::election_outcome(const Disk::Answer& answer) {
    slot_failed = slot_failed || !answer.stored;
    return answer.ticket == no_ticket ? std::nullopt : std::optional(!slot_failed);
}

}  // namespace muster::sim
