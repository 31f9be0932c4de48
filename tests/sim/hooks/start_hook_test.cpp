// When the hooks of a starting agent run (docs/internals/start.md).
#include "swim/base/startup.h"
#include "tests/sim/hooks/hook_agents.h"
#include "tests/sim/voters.h"

namespace muster::sim {
namespace {

// Two hosts that are each other's seeds. Their hook notes the leader that its agent names.
struct LeaderNotes {
    LeaderNotes(std::uint64_t seed, const char* events, hooks::Spec::Only only)
        : sim(seed, with_disks()) {
        hooks::Spec spec;
        spec.name = "note";
        spec.on = *hooks::EventSet::parse(events);
        spec.only = only;
        agents.configure({spec});
        agents.set_run_length(50ms);
        for (const HostId host : {sim.add(), sim.add()})
            notes[host] = {};
        sim.set_seeds(0, {1});
        sim.set_seeds(1, {0});
    }

    static Options with_disks() {
        Options options = musterds();
        options.disks = true;
        return options;
    }

    Sim sim;
    std::map<HostId, std::vector<Bytes>> notes;
    HookAgents agents{sim, [this](HostId host, const auto&, const auto&, Duration) {
                          notes[host].push_back(sim.leader(host).leader.value_or(""));
                          return true;
                      }};
};

TEST_CASE("Hooks: one on members waits after a boot, but not when the leader is already right") {
    LeaderNotes pair(GENERATE(from_range(seeds(2))), "start, member-leave",
                     hooks::Spec::Only::Always);
    Sim& sim = pair.sim;
    std::vector<Bytes>& notes = pair.notes[1];
    sim.boot(0);
    sim.boot(1);
    sim.run_for(1min);
    const bool has_peer = GENERATE(false, true);
    const bool is_boot = GENERATE(false, true);
    CAPTURE(has_peer, is_boot);
    if (!has_peer)
        sim.leave(0);
    sim.run_for(1min);
    is_boot ? static_cast<void>(sim.leave(1)) : sim.stop_for_restart(1);
    REQUIRE(sim.run_until([&] { return !sim.running(1); }, 1min));
    notes.clear();
    sim.boot(1);
    sim.run_for(startup_period / 2);
    CHECK(notes.empty() == (is_boot && !has_peer));
    sim.run_for(startup_period);
    REQUIRE_FALSE(notes.empty());
    for (const Bytes& leader : notes)
        CHECK(leader == sim.name(has_peer ? 0 : 1));
}

TEST_CASE("Hooks: the leader's hook on start waits for as long as a new host is alone") {
    LeaderNotes pair(GENERATE(from_range(seeds(2))), "start", hooks::Spec::Only::Leader);
    const HostId early = GENERATE(0U, 1U);
    pair.sim.boot(early);
    pair.sim.run_for(10 * hooks::max_wait_for_leader + 1s);
    CHECK(pair.notes[early].empty());
    pair.sim.boot(1 - early);
    pair.sim.run_for(2 * hooks::max_wait_for_leader);
    CHECK(pair.notes[0] == std::vector{pair.sim.name(0)});
    CHECK(pair.notes[1].empty());
    CHECK(pair.agents.is_idle(early));
}

}  // namespace
}  // namespace muster::sim
