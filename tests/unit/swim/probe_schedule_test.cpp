#include "swim/probe_schedule.h"

#include <catch2/catch.hpp>
#include <map>
#include <set>

#include "swim/base/hash.h"
#include "tests/unit/swim/script.h"

namespace muster::swim {
namespace {

using namespace script;

// One agent's view and clock.
struct Agent {
    explicit Agent(unsigned id) : config(Script::named({})), slots(config, table) {
        config.name = name(id);
    }
    Agent(const Agent&) = delete;

    void sees(unsigned id, State state = State::Alive) {
        Member* member = table.find(name(id));
        if (member == nullptr)
            member = &table.insert(name(id), endpoint(id), random);
        table.set_state(*member, state, now);
    }
    // Advances to the next slot and returns its target.
    Bytes probe(unsigned score = 0) {
        const std::optional<TimePoint> slot = slots.next(now, score);
        REQUIRE(slot);
        REQUIRE(*slot >= now);
        now = *slot;
        const Member* target = slots.target(now, score);
        REQUIRE(target != nullptr);
        return target->name;
    }

    Random random{1};
    Config config;
    MemberTable table;
    ProbeSchedule slots;
    TimePoint now{1000s};
};

// Returns agents 1 to n, which all know each other. Their wall clocks agree, but their monotonic
// clocks differ.
std::vector<std::unique_ptr<Agent>> cluster(unsigned n) {
    std::vector<std::unique_ptr<Agent>> agents;
    for (unsigned id = 1; id <= n; ++id) {
        agents.push_back(std::make_unique<Agent>(id));
        for (unsigned other = 1; other <= n; ++other)
            agents.back()->sees(other);
        agents.back()->now += 17s * id;
        agents.back()->slots.set_wall(1'700'000'000s - 17s * id);
    }
    return agents;
}

TEST_CASE("ProbeSchedule: each peer is the target once in n - 1 rounds") {
    const std::size_t n = GENERATE(2U, 3U, 4U, 5U, 7U, 16U, 128U, 1000U);
    for (const std::uint64_t epoch : {0U, 1U, 2U, 1'700'000U}) {
        std::set<std::size_t> distances;
        for (std::uint64_t round = epoch * (n - 1); round < (epoch + 1) * (n - 1); ++round)
            distances.insert(slot_distance(round, n));
        CHECK(distances.size() == n - 1);
        CHECK(*distances.begin() == 1);
        CHECK(*distances.rbegin() == n - 1);
    }
}

TEST_CASE("ProbeSchedule: agents with equal views and clocks probe each member once a round") {
    const unsigned n = GENERATE(2U, 3U, 9U, 64U);
    const auto agents = cluster(n);
    for (int round = 0; round < 40; ++round) {
        std::map<Bytes, unsigned> probed;
        for (const auto& agent : agents) {
            const Bytes target = agent->probe();
            CHECK(target != agent->config.name);
            ++probed[target];
        }
        CHECK(probed.size() == n);
    }
}

TEST_CASE("ProbeSchedule: every agent probes a member at the same offset in the interval") {
    const auto agents = cluster(9);
    for (int round = 0; round < 20; ++round) {
        for (unsigned id = 1; id <= 9; ++id) {
            Agent& agent = *agents[id - 1];
            const Bytes target = agent.probe();
            if (round == 0)
                continue;  // the first slot may already have passed
            const auto wall = agent.now.time_since_epoch() + 1'700'000'000s - 17s * id;
            const Duration moment{xxh3_64(target) % 1'000'000'000U};
            CHECK(wall % 1s == moment);
        }
    }
}

TEST_CASE("ProbeSchedule: incremental updates give the same slots as a fresh schedule") {
    Agent agent(1);
    agent.slots.set_wall(0s);
    agent.sees(1);
    agent.sees(2);
    std::set<unsigned> live{1, 2};
    for (int change = 0; change < 400; ++change) {
        const auto id = static_cast<unsigned>(2 + agent.random.below(30));
        const bool comes = !live.contains(id);
        agent.now += 10s;  // makes both schedules restart
        agent.sees(id, comes ? State::Alive : State::Dead);
        comes ? (void)live.insert(id) : (void)live.erase(id);
        if (change % 7 == 0)
            agent.table.reap(agent.now + 1ns, agent.config.name);
        if (change % 5 == 0)
            continue;  // batches two changes
        Agent other(1);
        other.slots.set_wall(0s);
        other.now = agent.now;
        for (const unsigned seen : live)
            other.sees(seen);
        REQUIRE(agent.slots.next(agent.now, 0) == other.slots.next(agent.now, 0));
    }
}

TEST_CASE("ProbeSchedule: an unhealthy agent skips slots according to its health score") {
    const auto agents = cluster(9);
    Agent& agent = *agents.front();
    agent.probe();
    const unsigned score = GENERATE(0U, 1U, 7U);
    const TimePoint begin = agent.now;
    for (int i = 0; i < 10; ++i)
        agent.probe(score);
    const Duration took = agent.now - begin;
    CHECK(took > (10 * (score + 1) - 1) * 1s);
    CHECK(took < (10 * (score + 1) + 1) * 1s);
}

TEST_CASE("ProbeSchedule: has no slot when disabled, without a wall clock or without peers") {
    Agent agent(1);
    agent.sees(1);
    agent.sees(2);
    CHECK_FALSE(agent.slots.next(agent.now, 0));
    agent.slots.set_wall(0s);
    CHECK(agent.slots.next(agent.now, 0));
    agent.sees(2, State::Dead);
    CHECK_FALSE(agent.slots.next(agent.now, 0));
    CHECK(agent.slots.target(agent.now, 0) == nullptr);
    agent.sees(2, State::Suspect);
    CHECK(agent.slots.next(agent.now, 0));
    agent.config.probe_slots = false;
    CHECK_FALSE(agent.slots.next(agent.now, 0));
}

TEST_CASE("ProbeSchedule: a suspect's predecessor takes over its slots") {
    const std::set<unsigned> suspects = GENERATE(values<std::set<unsigned>>({{3}, {1, 5, 9}}));
    const auto agents = cluster(9);
    std::map<std::int64_t, std::multiset<Bytes>> probed;  // by round
    for (unsigned id = 1; id <= 9; ++id) {
        Agent& agent = *agents[id - 1];
        for (const unsigned suspect : suspects)
            agent.sees(suspect, State::Suspect);
        CHECK(agent.slots.stale());
        const Duration ahead = 1'700'000'000s - 17s * id;
        while (!suspects.contains(id) && agent.now + ahead < TimePoint(1'700'001'040s)) {
            agent.now = agent.slots.next(agent.now, 0).value();
            CHECK_FALSE(agent.slots.stale());
            if (const Member* target = agent.slots.target(agent.now, 0))
                probed[(agent.now + ahead).time_since_epoch() / 1s].insert(target->name);
        }
    }
    for (std::int64_t round = 1'700'001'002; round < 1'700'001'040; ++round) {
        CAPTURE(round);
        // Each member is probed once, unless it would have had to probe itself.
        CHECK(probed[round].size() >= 9 - suspects.size());
        CHECK(probed[round].size() == std::set(probed[round].begin(), probed[round].end()).size());
    }
}

TEST_CASE("ProbeSchedule: prefers other peers to a suspect that this agent has reported") {
    const unsigned score = GENERATE(0U, 1U, 7U);
    const auto agents = cluster(3);
    Agent& agent = *agents.front();
    agent.sees(2, State::Suspect);
    Member& suspect = *agent.table.find(name(2));
    suspect.suspicion =
        std::make_unique<Suspicion>(agent.now, Suspicion::Limits{1, 4s, 24s}, name(3));
    std::set<Bytes> probed;
    for (int i = 0; i < 20; ++i)
        probed.insert(agent.probe(score));
    CHECK(probed == std::set{name(2), name(3)});  // a probe could confirm the suspicion
    suspect.suspicion =
        std::make_unique<Suspicion>(agent.now, Suspicion::Limits{1, 4s, 24s}, agent.config.name);
    for (int i = 0; i < 20; ++i)
        CHECK(agent.probe(score) == name(3));
    agent.sees(3, State::Dead);
    CHECK(agent.probe(score + 1) == name(2));  // score 0 would add the suspect's slots
}

// Changes an agent's wall clock or view at each step. The agent probes once between steps.
using Disturbance = void (*)(Agent& agent, int step);

TEST_CASE("ProbeSchedule: clock jumps and membership churn starve no member") {
    constexpr unsigned n = 12;
    const Disturbance disturb = GENERATE(
        // The wall clock is put back each time, to the same round.
        static_cast<Disturbance>([](Agent& agent, int) {
            agent.slots.set_wall(1'700'000'000s - agent.now.time_since_epoch());
        }),
        // The wall clock jumps forward by one round less than an epoch.
        static_cast<Disturbance>([](Agent& agent, int step) {
            agent.slots.set_wall(1'700'000'000s + step * std::chrono::seconds(n - 2));
        }),
        // One member flaps, so the schedule changes at every step.
        static_cast<Disturbance>([](Agent& agent, int step) {
            agent.sees(n, step % 2 == 0 ? State::Dead : State::Alive);
        }));
    const auto agents = cluster(n);
    Agent& agent = *agents.front();
    std::map<Bytes, TimePoint> last;
    for (unsigned id = 2; id < n; ++id)
        last[name(id)] = agent.now;
    for (int step = 0; step < 400; ++step) {
        disturb(agent, step);
        last[agent.probe()] = agent.now;
        for (unsigned id = 2; id < n; ++id) {
            // Allow two full cycles, plus two seconds for each member that is equally overdue.
            CHECK(agent.now - last[name(id)] <= 4 * n * 1s);
        }
    }
}

TEST_CASE("ProbeSchedule: resumes at the current slot after a pause") {
    const auto agents = cluster(9);
    Agent& agent = *agents.front();
    agent.probe();
    agent.now += 1h;
    const TimePoint woken = agent.now;
    agent.probe();
    CHECK(agent.now - woken < 2s);
    agent.probe();
    CHECK(agent.now - woken < 3s);
}

TEST_CASE("ProbeSchedule: polling after a pause does not postpone the next slot") {
    const unsigned score = GENERATE(0U, 1U, 7U);
    const auto agents = cluster(9);
    Agent& agent = *agents.front();
    agent.probe(score);
    agent.now += 30s;
    const std::optional<TimePoint> slot = agent.slots.next(agent.now, score);
    REQUIRE(slot);
    CHECK(*slot - agent.now <= (score + 2) * 1s);
    for (; agent.now < *slot; agent.now += 100ms)
        CHECK(agent.slots.next(agent.now, score) == slot);
}

}  // namespace
}  // namespace muster::swim
