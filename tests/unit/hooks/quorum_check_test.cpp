// Hooks with `only = "quorum"` on a non-voter, whose knowledge of the quorum may be out of date.
#include "agent/features/hooks/quorum_check.h"

#include <catch2/catch.hpp>

#include "agent/features/hooks/scheduler.h"

namespace muster::hooks {
namespace {

using namespace std::chrono_literals;

// Runs a scheduler with two such hooks as an event loop would. Every run succeeds at once.
class NonVoter {
public:
    NonVoter() {
        std::vector<Spec> specs(2);
        specs[0].name = "a";
        specs[1].name = "b";
        for (Spec& spec : specs)
            spec.only = Spec::Only::Quorum;
        scheduler.configure(specs);
    }

    void add_event(const Bytes& member) {
        history::Delivery delivery;
        delivery.seq = ++last_seq_;
        delivery.kind = history::Kind::MemberFailed;
        delivery.subject = member;
        for (const char* const name : {"a", "b"}) {
            Scheduler::Actions out;
            delivery.hook = name;
            scheduler.add({now_}, delivery, out);
        }
    }

    void run_for(Duration time) {
        const TimePoint end = now_ + time;
        for (int ticks = 0; ticks < 1000; ++ticks) {
            const Scheduler::Actions out = scheduler.tick({now_}, conditions);
            lookups += out.looks_up_leader ? 1U : 0U;
            skips += out.outcomes.size();
            for (const Scheduler::Start& start : out.starts)
                runs += scheduler.on_run_finished({now_}, start.run, {.ok = true}).outcomes.size();
            if (!out.starts.empty())
                continue;
            if (now_ == end && scheduler.next_deadline(now_) > end)
                return;
            now_ = std::clamp(scheduler.next_deadline(now_), now_, end);
        }
        FAIL("the event loop spins");
    }

    Scheduler scheduler{1};
    Conditions conditions{.quorum_may_be_stale = true};
    std::size_t lookups = 0;
    std::size_t runs = 0;
    std::size_t skips = 0;

private:
    TimePoint now_{1h};
    std::uint64_t last_seq_ = 0;
};

constexpr Duration check_time = QuorumCheck::max_lookups * QuorumCheck::interval;

TEST_CASE("QuorumCheck: a burst of events shares one lookup, and runs if that finds a quorum") {
    NonVoter agent;
    for (int i = 0; i < 20; ++i) {
        agent.add_event("n" + std::to_string(i % 4));
        agent.run_for(1ms);
    }
    CHECK(agent.scheduler.is_busy());  // a shutdown waits for the answer
    agent.conditions.quorum = true;
    agent.run_for(1min);
    CHECK(agent.lookups == 1);
    CHECK(agent.runs == 40);
    CHECK(agent.skips == 0);
}

TEST_CASE("QuorumCheck: without a quorum, one check skips all events that preceded it") {
    NonVoter agent;
    for (int i = 0; i < 20; ++i)
        agent.add_event("n" + std::to_string(i % 4));
    agent.run_for(check_time - 1ms);
    CHECK(agent.skips == 0);
    agent.run_for(1ms);
    CHECK(agent.skips == 40);
    CHECK_FALSE(agent.scheduler.is_busy());
    agent.run_for(1min);
    CHECK(agent.lookups == QuorumCheck::max_lookups);
    CHECK(agent.runs == 0);
}

TEST_CASE("QuorumCheck: an event is not skipped by a check that began before it") {
    NonVoter agent;
    agent.add_event("n1");
    agent.run_for(check_time - 1ms);
    agent.add_event("n2");
    agent.run_for(1ms);
    CHECK(agent.skips == 2);
    agent.conditions.quorum = GENERATE(false, true);
    agent.run_for(check_time);
    CHECK(agent.runs == (agent.conditions.quorum ? 2U : 0U));
    CHECK(agent.runs + agent.skips == 4);
}

TEST_CASE("QuorumCheck: a voter, and an agent that has a quorum, decide at once") {
    NonVoter agent;
    const bool has_quorum = GENERATE(false, true);
    agent.conditions = {.quorum = has_quorum, .quorum_may_be_stale = has_quorum};
    agent.add_event("n1");
    agent.run_for(0s);
    CHECK((has_quorum ? agent.runs : agent.skips) == 2);
    CHECK(agent.lookups == 0);
}

}  // namespace
}  // namespace muster::hooks
