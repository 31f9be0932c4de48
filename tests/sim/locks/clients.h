// Simulated clients of locks and jobs. Each runs on a host, uses that host's clocks and agent, and
// reports what it is told to the checker.
#pragma once

#include <deque>
#include <functional>
#include <optional>

#include "agent/features/locks/holder.h"
#include "tests/sim/locks/agents.h"
#include "tests/sim/locks/checker.h"

namespace muster::sim {

// Runs one locks::Holder, as `muster lock` does.
class LockClient {
public:
    using Phase = locks::Holder::Phase;

    LockClient(Agents& agents, LockChecker& checker, HostId host, locks::Holder holder);
    LockClient(const LockClient&) = delete;
    LockClient& operator=(const LockClient&) = delete;

    HostId host() const { return host_; }
    const locks::Holder& holder() const { return holder_; }
    Phase phase() const { return holder_.phase(world_.local_time(host_)); }
    bool holds() const { return phase() == Phase::Held; }
    bool has_crashed() const { return has_crashed_; }
    // Returns how often a later leader than the granting one has renewed the lease.
    unsigned survived() const { return survived_; }

    void release();
    // A paused client sends and reads nothing, but its lease stays valid until it ends.
    void pause() { paused_ = true; }
    void resume();
    // Like a pause that never ends.
    void crash();

    Agents::Latency latency;

private:
    void schedule();
    void on_outcome(const std::optional<locks::Reply>& reply);

    Agents& agents_;
    World& world_;
    LockChecker& checker_;
    const HostId host_;
    const TimePoint began_;
    locks::Holder holder_;
    std::uint64_t step_ = 0;  // increasing it cancels the timer and the outstanding call
    bool paused_ = false;
    bool has_crashed_ = false;
    std::function<void()> deferred_;  // what happened during the pause
    election::Term last_term_ = 0;
    unsigned survived_ = 0;
};

// Repeats a ClaimJob until it is decided, as `muster once` does.
struct JobClient {
    HostId host = 0;
    locks::ClaimJob claim;
    TimePoint began;
    std::optional<locks::Reply> outcome = {};

    bool ended_as(locks::State state) const { return outcome && outcome->state == state; }
};

// Starts and owns the clients. References to them stay valid.
class LockClients {
public:
    LockClients(Agents& agents, LockChecker& checker) : agents_(agents), checker_(checker) {}

    LockClient& acquire(HostId host, locks::Holder::Options options);
    // Claims the period that the host's wall clock is in.
    const JobClient& claim(HostId host, Bytes name, std::uint64_t period = locks::min_period_s);
    // Makes one attempt, from `host`, to end the holds that `member` keeps.
    void unkeep(HostId host, const Bytes& name, HostId member, Agents::Done done);
    // Makes one attempt, from `host`, to revoke the lease of `client`.
    void revoke(HostId host, const LockClient& client);

    const std::deque<LockClient>& holders() const { return holders_; }
    const std::deque<JobClient>& jobs() const { return jobs_; }
    locks::Id next_id() { return ++last_id_; }

private:
    void send_claim(JobClient& job);

    Agents& agents_;
    LockChecker& checker_;
    std::deque<LockClient> holders_;
    std::deque<JobClient> jobs_;
    locks::Id last_id_ = 0;
};

}  // namespace muster::sim
