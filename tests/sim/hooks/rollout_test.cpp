// A hook on the leader that is added, renamed or removed host by host.
#include "tests/sim/hooks/hook_agents.h"
#include "tests/sim/life/fleet.h"

namespace muster::sim {
namespace {

// Four hosts without voters, so that the first one leads.
struct Rollout {
    // A Fleet keeps host 0 for itself.
    static constexpr HostId a = 1, b = 2, c = 3, d = 4;

    explicit Rollout(std::uint64_t seed) : random(seed), sim(seed, life_options()) {
        sim.run_for(30s);
    }

    void give(HostId host, std::initializer_list<const char*> names) {
        std::vector<hooks::Spec> specs;
        for (const char* const name : names) {
            hooks::Spec& spec = specs.emplace_back();
            spec.name = name;
            spec.on = *hooks::EventSet::parse("user:deploy, member-failed");
            spec.only = hooks::Spec::Only::Leader;
        }
        agents.configure(host, specs);
    }
    Bytes send() {
        Bytes payload = std::to_string(++sent);
        REQUIRE(sim.user_event(a, "deploy", payload));
        return payload;
    }
    // Returns the number of calls that a new event causes.
    int probe() {
        const Bytes payload = send();
        sim.run_for(30s);
        return calls[payload];
    }
    Hosts shuffled(Hosts hosts) {
        for (std::size_t left = hosts.size(); left > 1; --left)
            std::swap(hosts[left - 1], hosts[random.below(left)]);
        return hosts;
    }
    void check_no_repeat() {
        sim.run_for(2min);
        for (const auto& [subject, count] : calls) {
            CAPTURE(subject);
            CHECK(count <= 1);
        }
        for (const HostId host : fleet.running())
            CHECK(agents.is_idle(host));
    }

    Random random;
    Sim sim;
    int sent = 0;
    std::map<Bytes, int> calls;  // by payload or member
    HookAgents agents{
        sim, [this](HostId, const auto&, const auto& changes, Duration) {
            const history::Change& change = changes.front();
            ++calls[change.kind == history::Kind::UserEvent ? change.payload : change.subject];
            return true;
        }};
    Fleet fleet{sim, Credentials::SharedKey, 4};
};

TEST_CASE("Hooks: the standbys run a hook once that the leader has never had") {
    Rollout rollout(GENERATE(from_range(seeds(3))));
    rollout.give(Rollout::c, {"page"});
    if (GENERATE(false, true))
        rollout.give(Rollout::b, {"page"});
    CHECK(rollout.probe() == 1);
    rollout.sim.kill(Rollout::d);
    rollout.sim.run_for(1min);
    CHECK(rollout.calls[rollout.sim.name(Rollout::d)] == 1);
    rollout.give(Rollout::a, {"page"});
    CHECK(rollout.probe() == 1);
    rollout.check_no_repeat();
}

TEST_CASE("Hooks: a leader's other hook does not hold back standbys that have both") {
    Rollout rollout(GENERATE(from_range(seeds(2))));
    rollout.give(Rollout::a, {"audit"});
    rollout.give(Rollout::b, {"audit", "page"});
    CHECK(rollout.probe() == 2);
    rollout.give(Rollout::b, {"page"});  // this completes a rename
    CHECK(rollout.probe() == 1);
}

TEST_CASE("Hooks: a rollout, a rename and a removal in any order repeat no event") {
    Rollout rollout(GENERATE(from_range(seeds(20))));
    const bool includes_leader = GENERATE(false, true);
    CAPTURE(rollout.sim.seed(), includes_leader);
    const Hosts hosts = includes_leader ? Hosts{Rollout::a, Rollout::b, Rollout::c, Rollout::d}
                                        : Hosts{Rollout::b, Rollout::c, Rollout::d};
    // Events keep arriving, so that some are in flight at each reload.
    const auto change_all = [&](std::initializer_list<const char*> names) {
        for (const HostId host : rollout.shuffled(hosts)) {
            rollout.send();
            rollout.sim.run_for(rollout.random.below(Duration(5s)));
            rollout.give(host, names);
            rollout.sim.run_for(rollout.random.below(Duration(5s)));
            // Each stage has one host, or all, that may run the hook.
            if (names.size() > 0) {
                rollout.sim.run_for(15s);
                CHECK(rollout.probe() == 1);
            }
        }
    };
    change_all({"old"});
    change_all({"new"});
    change_all({});
    rollout.check_no_repeat();
}

TEST_CASE("Hooks: a host that missed a removal repeats nothing, also after the others restart") {
    Rollout rollout(GENERATE(from_range(seeds(3))));
    const HostId runner = GENERATE(false, true) ? Rollout::a : Rollout::b;
    rollout.give(runner, {"page"});
    rollout.give(Rollout::d, {"page"});
    CHECK(rollout.probe() == 1);
    rollout.fleet.stop(Rollout::d, /*is_clean=*/true);
    CHECK(rollout.probe() == 1);
    rollout.give(runner, {});
    rollout.fleet.stop(runner, /*is_clean=*/true);
    rollout.sim.boot(runner);
    rollout.sim.run_for(30s);
    rollout.sim.boot(Rollout::d);
    rollout.check_no_repeat();
}

}  // namespace
}  // namespace muster::sim
