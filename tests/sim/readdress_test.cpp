// A host loses its address while its agent runs, and gets another one after an outage.
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

// Depending on the outage, each side has the other as alive, suspect, dead or reaped.
TEST_CASE("Address change: a member rejoins soon, however long it had no address") {
    const auto seed = GENERATE(from_range(seeds(2)));
    const std::size_t members = GENERATE(2U, 3U, 12U);
    const Duration outage = GENERATE(0s, 3s, 5s, 12s, 28s, 50s, 300s);
    CAPTURE(members, outage / 1s);
    Sim sim{seed};
    sim.start(members);
    const HostId mover = 1;
    sim.cut_off(mover);
    sim.run_for(outage);
    sim.move(mover);
    sim.heal();
    sim.run_for(1s);  // the agent looks at its addresses a second after the change
    const TimePoint moved = sim.now();
    sim.set_advertise(mover, sim.endpoint(mover));
    const auto is_back = [&] {
        for (HostId host = 0; host < members; ++host) {
            if (!sim.sees(host, mover, Status::Alive) ||
                sim.sees(host, mover).endpoint != sim.endpoint(mover)) {
                return false;
            }
        }
        return true;
    };
    CHECK(sim.run_until(is_back, 9s));
    sim.settle(repair);
    for (HostId host = 0; host < members; ++host) {
        CAPTURE(host);
        CHECK(sim.host(host).conflicts.empty());
        CHECK(sim.first(host, mover, Status::Failed, moved + 9s) == never);
    }
}

}  // namespace
}  // namespace muster::sim
