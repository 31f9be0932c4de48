// Hooks with `only = "majority"` or `"quorum"`, on an agent whose side of a split changes.
#include "agent/features/hooks/split_guard.h"

#include <catch2/catch.hpp>

#include "agent/features/hooks/quorum.h"
#include "swim/base/startup.h"
#include "tests/unit/hooks/scheduler_script.h"

namespace muster::hooks {
namespace {

using namespace std::chrono_literals;

class SplitHook {
public:
    using Texts = std::vector<std::string>;

    SplitHook(Spec::Only only, Duration debounce) : script({spec_of(only, debounce)}) {}

    // Moves the agent to `side`, a second later.
    Texts move_to(Side side) {
        script.pass(1s);
        script.conditions = {.quorum = side != Side::Small,
                             .quorum_is_doubted = side == Side::Unknown,
                             .has_fresh_leader = side == Side::Large,
                             .voters_seem_alive = side != Side::Small,
                             .majority = side != Side::Small,
                             .isolated = side == Side::Unknown,
                             .is_live = is_live};
        return script.tick();
    }

    // Adds an event of the present moment.
    void add(std::uint64_t seq, history::Kind kind, const std::string& subject,
             bool is_unreached = false) {
        history::Delivery delivery = script.delivery("h", seq, kind, subject);
        delivery.clock_ns = script.clock_ns();
        delivery.is_unreached = is_unreached;
        script.add(delivery);
    }

    SchedulerScript script;
    std::function<bool(BytesView)> is_live = [](BytesView) { return false; };

private:
    static Spec spec_of(Spec::Only only, Duration debounce) {
        Spec spec = hook("h");
        spec.only = only;
        spec.debounce = debounce;
        return spec;
    }
};

TEST_CASE("SplitGuard: a delayed run has only the failures from the large side") {
    SplitHook agent(GENERATE(Spec::Only::Majority, Spec::Only::Quorum), 30s);
    CHECK(agent.move_to(Side::Large).empty());
    agent.add(1, history::Kind::MemberFailed, "n1");
    CHECK(agent.move_to(Side::Small).empty());
    agent.add(2, history::Kind::MemberFailed, "n1");  // it must not replace the true failure
    agent.add(3, history::Kind::MemberFailed, "n2");
    CHECK(agent.script.outcomes() == SplitHook::Texts{"h 2 done", "h 3 done"});
    agent.script.pass(1min);
    CHECK(agent.move_to(Side::Large) == SplitHook::Texts{"h: 1"});
    CHECK(agent.script.status("h").skipped == 2);
}

TEST_CASE("SplitGuard: a failure that is inferred in doubt takes the side on which that ends") {
    SplitHook agent(GENERATE(Spec::Only::Majority, Spec::Only::Quorum), 30s);
    const bool is_large = GENERATE(false, true);
    CHECK(agent.move_to(Side::Unknown).empty());
    agent.add(1, history::Kind::MemberFailed, "n1");
    CHECK(agent.move_to(is_large ? Side::Large : Side::Small).empty());
    agent.script.pass(1min);
    CHECK(agent.move_to(Side::Large).size() == (is_large ? 1U : 0U));
}

TEST_CASE("SplitGuard: after a doubt with other suspects, a member has time to refute") {
    SplitHook agent(GENERATE(Spec::Only::Majority, Spec::Only::Quorum), 0s);
    const bool refutes = GENERATE(false, true);
    bool is_live = false;
    agent.is_live = [&](BytesView) { return is_live; };
    CHECK(agent.move_to(Side::Unknown).empty());
    agent.script.conditions.has_suspects = true;
    CHECK(agent.script.tick().empty());
    if (GENERATE(false, true))  // the check ends just before the verdict
        CHECK(agent.move_to(Side::Large).empty());
    agent.add(1, history::Kind::MemberFailed, "n1");
    CHECK(agent.move_to(Side::Large).empty());
    CHECK(agent.script.wait_until_due() <= refutation_time);
    is_live = refutes;
    CHECK(agent.script.tick().size() == (refutes ? 0U : 1U));
}

TEST_CASE("SplitGuard: a non-voter looks up the leader only until it has a fresh one") {
    const bool is_fresh = GENERATE(false, true);
    const TimePoint now{1h};
    SplitGuard guard;
    guard.observe(now, {.quorum = true,
                        .quorum_may_be_stale = true,
                        .has_fresh_leader = is_fresh,
                        .voters_seem_alive = true});
    int lookups = 0;
    for (int tick = 0; tick < 3; ++tick) {
        bool looks_up = false;
        guard.update_lookups();
        CHECK(guard.wait(Spec::Only::Quorum, now, looks_up) > now);
        lookups += looks_up ? 1 : 0;
    }
    CHECK(lookups == (is_fresh ? 0 : 1));
}

TEST_CASE("SideHistory: the small side is left at the first other sample") {
    const TimePoint healed{1h};
    SideHistory sides;
    sides.record(healed - 5s, Side::Small, /*has_suspects=*/true);
    sides.record(healed, Side::Unknown, /*has_suspects=*/true);
    sides.record(healed + 1s, Side::Large, /*has_suspects=*/false);
    sides.record(healed + 1min, Side::Large, /*has_suspects=*/false);
    CHECK(sides.at(healed - 1min) == Side::Large);
    CHECK(sides.at(healed - 5s) == Side::Small);
    CHECK(sides.at(healed) == Side::Large);
    CHECK(sides.at(healed + 2min) == Side::Unknown);
    CHECK_FALSE(sides.small_side_before(healed - 1min));
    CHECK_FALSE(sides.small_side_before(healed - 5s));
    CHECK(sides.small_side_before(healed + 1s).value().left_at == healed);
}

TEST_CASE("SplitGuard: a failure just after the small side runs unless the member returns") {
    SplitHook agent(GENERATE(Spec::Only::Majority, Spec::Only::Quorum), 0s);
    const bool is_starting = GENERATE(false, true);
    bool is_live = false;
    agent.is_live = [&](BytesView) { return is_live; };
    agent.script.conditions = {.has_suspects = !is_starting, .is_starting = is_starting};
    CHECK(agent.script.tick().empty());
    CHECK(agent.move_to(Side::Large).empty());
    agent.script.pass(2s);
    agent.add(1, history::Kind::MemberFailed, "n1", /*is_unreached=*/is_starting);
    CHECK(agent.script.tick().empty());
    agent.script.pass((is_starting ? startup_period : refutation_time) - 2s - 1ms);
    CHECK(agent.script.tick().empty());
    CHECK(agent.script.wait_until_due() == 1ms);
    is_live = GENERATE(false, true);
    CHECK(agent.script.tick().size() == (is_live ? 0U : 1U));
    CHECK(agent.script.status("h").skipped == (is_live ? 1U : 0U));
}

TEST_CASE("SplitGuard: a failure long after the small side runs at once") {
    SplitHook agent(GENERATE(Spec::Only::Majority, Spec::Only::Quorum), 0s);
    const bool is_unreached = GENERATE(false, true);
    agent.script.conditions = {.is_starting = true};
    CHECK(agent.script.tick().empty());
    CHECK(agent.move_to(Side::Large).empty());
    agent.script.pass(is_unreached ? startup_period : refutation_time);
    agent.add(1, history::Kind::MemberFailed, "n1", is_unreached);
    CHECK(agent.script.tick() == SplitHook::Texts{"h: 1"});
}

TEST_CASE("SplitGuard: a held failure delays later events, but not those of a leaving agent") {
    SplitHook agent(GENERATE(Spec::Only::Majority, Spec::Only::Quorum), 0s);
    CHECK(agent.move_to(Side::Small).empty());
    CHECK(agent.move_to(Side::Large).empty());
    agent.add(1, history::Kind::MemberFailed, "n1");
    agent.add(2, history::Kind::MemberLeave, "self");
    CHECK(agent.script.tick().empty());
    agent.script.conditions.is_leaving = true;
    CHECK(agent.script.tick() == SplitHook::Texts{"h: 2"});
    agent.script.succeeds("h: 2");
    CHECK(agent.script.tick().empty());
    CHECK(agent.script.status("h").waiting == 1);
}

TEST_CASE("SplitGuard: a held failure needs the large side without a break") {
    SplitHook agent(GENERATE(Spec::Only::Majority, Spec::Only::Quorum), 0s);
    CHECK(agent.move_to(Side::Small).empty());
    CHECK(agent.move_to(Side::Large).empty());
    agent.add(1, history::Kind::MemberFailed, "n1");
    CHECK(agent.move_to(GENERATE(Side::Small, Side::Unknown)).empty());
    SECTION("the large side returns") {
        CHECK(agent.move_to(Side::Large).empty());
        CHECK(agent.script.wait_until_due() == refutation_time);
        CHECK(agent.script.tick() == SplitHook::Texts{"h: 1"});
    }
    SECTION("it does not return") {
        CHECK(agent.script.wait_until_due() == SplitGuard::max_wait - 1s);
        CHECK(agent.script.tick().empty());
        CHECK(agent.script.outcomes() == SplitHook::Texts{"h 1 done"});
    }
}

TEST_CASE(
    "SplitGuard: the lack of a quorum counts for longer only if the small side had suspects") {
    const bool had_suspects = GENERATE(false, true);
    const TimePoint healed{1h};
    const Conditions large{.quorum = true, .has_fresh_leader = true, .voters_seem_alive = true};
    SplitGuard guard;
    guard.observe(healed - 1s,
                  {.has_suspects = had_suspects, .is_starting = GENERATE(false, true)});
    guard.observe(healed, large);
    guard.observe(healed + 1min, large);
    CHECK(guard.lacked_quorum(healed - 1s));
    CHECK(guard.lacked_quorum(healed + 1s) == had_suspects);
    CHECK_FALSE(guard.lacked_quorum(healed + refutation_time));
}

TEST_CASE("SplitGuard: an event that is no failure is judged only when it is due") {
    SplitHook agent(GENERATE(Spec::Only::Majority, Spec::Only::Quorum), 30s);
    CHECK(agent.move_to(Side::Small).empty());
    agent.add(1, history::Kind::MemberJoin, "n1");
    agent.script.pass(1min);
    CHECK(agent.move_to(Side::Large) == SplitHook::Texts{"h: 1"});
}

TEST_CASE("SplitGuard: a run that was delayed for long still waits for a doubt to end") {
    SplitHook agent(GENERATE(Spec::Only::Majority, Spec::Only::Quorum), 5min);
    CHECK(agent.move_to(Side::Large).empty());
    agent.add(1, history::Kind::MemberFailed, "n1");
    agent.script.pass(5min);
    CHECK(agent.move_to(Side::Unknown).empty());
    SECTION("the agent is on the large side") {
        CHECK(agent.move_to(Side::Large) == SplitHook::Texts{"h: 1"});
    }
    SECTION("a suspect that the agent needs refutes") {
        agent.script.conditions = {.has_suspects = true};
        CHECK(agent.script.tick().empty());
        CHECK(agent.move_to(Side::Large) == SplitHook::Texts{"h: 1"});
    }
    SECTION("the doubt stays") {
        CHECK(agent.script.wait_until_due() == SplitGuard::max_wait);
        CHECK(agent.script.tick().empty());
        CHECK(agent.script.outcomes() == SplitHook::Texts{"h 1 done"});
    }
}

TEST_CASE("SplitGuard: a quorum that elects no leader runs a failure after the wait") {
    SplitHook agent(Spec::Only::Quorum, 0s);
    agent.script.conditions = {.quorum = true, .voters_seem_alive = true};
    CHECK(agent.script.tick().empty());
    agent.add(1, history::Kind::MemberFailed, "n1");
    CHECK(agent.script.tick().empty());
    CHECK(agent.script.wait_until_due() == SplitGuard::max_wait);
    CHECK(agent.script.tick() == SplitHook::Texts{"h: 1"});
}

TEST_CASE("SplitGuard: a starting agent waits for its peers, for a bounded time") {
    SplitHook agent(GENERATE(Spec::Only::Majority, Spec::Only::Quorum), 0s);
    const bool is_new = GENERATE(false, true);
    agent.script.conditions = {.majority = is_new, .knows_no_cluster = is_new, .is_starting = true};
    agent.add(1, history::Kind::Start, "self");
    CHECK(agent.script.tick().empty());
    CHECK(agent.script.outcomes().empty());
    SECTION("the peers respond") {
        CHECK(agent.move_to(Side::Large) == SplitHook::Texts{"h: 1"});
    }
    SECTION("it leaves") {
        agent.script.conditions.is_leaving = true;
        CHECK(agent.script.tick().empty());
        CHECK(agent.script.outcomes() == SplitHook::Texts{"h 1 done"});
    }
    SECTION("it stays alone") {
        CHECK(agent.script.wait_until_due() == startup_period);
        CHECK(agent.script.tick().empty());
        CHECK(agent.script.outcomes() == SplitHook::Texts{"h 1 done"});
    }
}

TEST_CASE("Quorum: a voter that is listed as suspect counts only under a fresh leader") {
    Quorum quorum{.needed = 2, .reachable = 3, .suspected = 1};
    CHECK(quorum.is_reached());
    quorum.suspected = 2;
    CHECK_FALSE(quorum.is_reached());
    quorum.leader_age_ms = Quorum::max_leader_age_ms + 1;
    CHECK_FALSE(quorum.is_reached());
    quorum.leader_age_ms = Quorum::max_leader_age_ms;
    CHECK(quorum.is_reached());
    quorum.reachable = 1;
    CHECK_FALSE(quorum.is_reached());
}

}  // namespace
}  // namespace muster::hooks
