#include "tests/sim/leaders.h"

#include <chrono>

namespace muster::sim {

using namespace std::chrono_literals;

namespace {

// Allows for long promises, election back-off after failures, and a repeated bootstrap.
constexpr Duration leader_bound = 1min;

}  // namespace

Leaders::Leaders(World& world, std::size_t voters) : world_(world), voters_(voters) {
    if (voters_ > 0)
        world_.watch([this](HostId host, const Effects& effects) { see(host, effects); });
}

void Leaders::see(HostId host, const Effects& effects) {
    for (const election::Event& event : effects.leadership) {
        if (event.kind != election::Event::Kind::LeaderAcquired)
            continue;
        const Bytes& first = terms_.emplace(event.term, event.leader).first->second;
        if (first != event.leader) {
            broken_.push_back("term " + std::to_string(event.term) + " had two leaders: " + first +
                              " and " + event.leader);
        }
        for (HostId other = 0; other < voters_; ++other) {
            if (other != host && world_.running(other) && world_.leader(other).self) {
                broken_.push_back(world_.name(host) + " began to lead in term " +
                                  std::to_string(event.term) + " while " + world_.name(other) +
                                  " led");
            }
        }
    }
}

bool Leaders::all_name_one() const {
    const std::optional<Bytes> leader = world_.leader(0).leader;
    for (HostId host = 0; host < voters_; ++host)
        if (!leader || !world_.running(host) || world_.leader(host).leader != leader)
            return false;
    return true;
}

void Leaders::judge() {
    if (voters_ > 0 && !world_.run_until([this] { return all_name_one(); }, leader_bound)) {
        broken_.push_back("a minute after the storm the voters name no leader: " +
                          world_.leader(0).reason);
    }
}

}  // namespace muster::sim
