#include "tests/sim/locks/clients.h"

#include <algorithm>
#include <utility>

#include "agent/core/election/election.h"

namespace muster::sim {

LockClient::LockClient(Agents& agents, LockChecker& checker, HostId host, locks::Holder holder)
    : agents_(agents),
      world_(agents.world()),
      checker_(checker),
      host_(host),
      began_(world_.now()),
      holder_(std::move(holder)) {
    world_.note(host_, "acquires " + holder_.options().name);
    schedule();
}

void LockClient::release() {
    world_.note(host_, "releases " + holder_.options().name + " with token " +
                           std::to_string(holder_.token()));
    checker_.on_released(holder_);
    holder_.release(world_.local_time(host_));
    deferred_ = nullptr;
    schedule();
}

void LockClient::resume() {
    paused_ = false;
    if (deferred_)
        std::exchange(deferred_, nullptr)();
}

void LockClient::crash() {
    world_.note(host_, "loses the client with token " + std::to_string(holder_.token()));
    has_crashed_ = true;
    ++step_;
    deferred_ = nullptr;
}

void LockClient::schedule() {
    holder_.check();
    const std::uint64_t step = ++step_;
    const TimePoint due = holder_.next_request_at(world_.local_time(host_));
    if (due == never)
        return;
    const TimePoint at = std::max(world_.host(host_).clock.world(due), world_.now());
    world_.after(at - world_.now(), [this, step] {
        const TimePoint now = world_.local_time(host_);
        if (step != step_ || holder_.next_request_at(now) == never)
            return;
        if (paused_) {
            deferred_ = [this] { schedule(); };
            return;
        }
        agents_.call(host_, holder_.next_request(now), latency, [this, step](const auto& reply) {
            if (step == step_)
                on_outcome(reply);
        });
    });
}

void LockClient::on_outcome(const std::optional<locks::Reply>& reply) {
    if (paused_) {
        deferred_ = [this, reply] { on_outcome(reply); };
        return;
    }
    if (!reply) {
        holder_.on_failure();
        return schedule();
    }
    holder_.on_reply(world_.local_time(host_), *reply);
    if (phase() == Phase::Held)
        checker_.on_held(host_, holder_, began_);
    else if (phase() == Phase::Kept)
        checker_.on_kept(host_, holder_, began_);
    else if (phase() == Phase::Lost)
        checker_.on_told_lost(holder_);
    if (const auto leader = agents_.leader();
        leader && holds() && reply->state == locks::State::Held) {
        const election::Term term = world_.node(*leader).election()->lease_term();
        survived_ += last_term_ != 0 && term != last_term_ ? 1U : 0U;
        last_term_ = term;
    }
    schedule();
}

LockClient& LockClients::acquire(HostId host, locks::Holder::Options options) {
    return holders_.emplace_back(agents_, checker_, host,
                                 locks::Holder(std::move(options), next_id()));
}

const JobClient& LockClients::claim(HostId host, Bytes name, std::uint64_t period) {
    const World& world = agents_.world();
    const auto wall = static_cast<std::uint64_t>(
        std::chrono::floor<std::chrono::seconds>(world.wall_time(host)).count());
    jobs_.push_back(
        {host, {std::move(name), next_id(), wall - wall % period, period}, world.now()});
    send_claim(jobs_.back());
    return jobs_.back();
}

void LockClients::send_claim(JobClient& job) {
    agents_.call(job.host, job.claim, {}, [this, &job](const auto& reply) {
        if (!reply || reply->state == locks::State::Unavailable)
            return agents_.world().after(locks::retry_interval, [this, &job] { send_claim(job); });
        job.outcome = reply;
        if (reply->state == locks::State::Claimed)
            checker_.on_claimed(job.claim, job.began);
    });
}

void LockClients::revoke(HostId host, const LockClient& client) {
    const locks::Holder& holder = client.holder();
    checker_.begin_revoke(holder.token());
    agents_.call(host, locks::Revoke{holder.options().name, holder.token()}, {}, nullptr);
}

// The call has no timeout, so that the checker knows when the agent has stopped working on it.
void LockClients::unkeep(HostId host, const Bytes& name, HostId member, Agents::Done done) {
    checker_.begin_unkeep(name, member);
    agents_.call(
        host, locks::Unkeep{name, agents_.world().name(member)}, {},
        [this, name, member, then = std::move(done)](const auto& reply) {
            checker_.end_unkeep(name, member);
            then(reply);
        },
        /*waits_forever=*/true);
}

}  // namespace muster::sim
