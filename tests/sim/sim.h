// Sim is the fixture of the scenarios. It adds helpers to the simulated world, and prints how to
// replay the run when a check fails.
//
//     Sim sim{seed};
//     sim.start(5);
//     sim.partition({0, 1}, {2, 3, 4});
//     sim.run_for(30s);
//     CHECK(sim.sees(0, 3, Status::Failed));
//
// MUSTER_SIM_SEEDS=500 runs more seeds of each scenario, and MUSTER_SIM_SEED=17 only that one.
// MUSTER_SIM_TEXT=FILE writes the last world's transcript to FILE.
#pragma once

#include <catch2/catch.hpp>
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "agent/sim/world.h"
#include "swim/wire/packet.h"

namespace muster::sim {

using cluster::Status;
using namespace std::chrono_literals;

// Returns `ordinarily` seeds for a scenario, unless the environment overrides them.
std::vector<std::uint64_t> seeds(unsigned ordinarily);

// Each update is sent a few times to random members, so one sometimes misses it (2% of updates with
// 9 members). In these small clusters, push/pull every 30 s reaches all within this time.
inline constexpr Duration repair = std::chrono::minutes(5);

// Returns memberlist's LAN profile, which is musterd's default.
Options lan();

class Sim : public World {
public:
    explicit Sim(std::uint64_t seed, Options options = lan());
    ~Sim();

    // Starts `count` more members, joins them to the first, and waits for convergence.
    void start(std::size_t count);
    // Runs until all members agree. After `bound`, fails the test and prints the differences.
    void settle(Duration bound);

    void partition(const Hosts& a, const Hosts& b, const Hosts& c = {});
    void block(HostId from, HostId to, Traffic traffic = Traffic::Both);
    void unblock(HostId from, HostId to) { network().unblock(from, to); }
    void heal() { network().heal(); }
    void set_loss(double loss) { network().link().loss = loss; }
    void cut_off(HostId host);  // isolates the host
    // Makes `host` fail and return twice, so that all others hold it out. REQUIRES: three members
    // run.
    void hold_out(HostId host);

    // Returns when `observer` first reported this about `subject` since `from`, or `never`.
    TimePoint first(HostId observer, HostId subject, Status status, TimePoint from = {}) const;
    // These count the matching reports of all members, about any member or about the subject.
    std::size_t count(Status status) const;
    std::size_t count(HostId subject, Status status) const;
    std::size_t count(HostId subject, MemberEvent::Kind kind) const;
    unsigned health(HostId host) const { return node(host).stats().health; }

private:
    Catch::ScopedMessage replay_;
};

// Whether a packet holds a message of type M for which `match` is true.
template <class M, class Match>
bool carries(BytesView packet, Match match) {
    swim::PacketReader reader;
    reader.decode(packet);
    for (const swim::Message& message : reader.messages()) {
        const M* m = std::get_if<M>(&message);
        if (m != nullptr && match(*m))
            return true;
    }
    return false;
}

template <class M>
bool carries(BytesView packet) {
    return carries<M>(packet, [](const M&) { return true; });
}

// Returns 1 if `condition` is true and otherwise 0.
inline std::size_t one_if(bool condition) {
    return condition ? 1U : 0U;
}

// Returns whether the packet has an alive, suspect or dead message.
bool gossips(BytesView packet);

}  // namespace muster::sim
