// The fixture of the lock scenarios: three voters (n0 to n2) and three other members (n3 to n5)
// that have elected a leader. The checker watches every scenario, and its findings fail the test.
#pragma once

#include <algorithm>
#include <functional>
#include <vector>

#include "agent/core/election/election.h"
#include "agent/features/locks/driver/lock_driver.h"
#include "agent/features/locks/extension.h"
#include "tests/sim/locks/clients.h"
#include "tests/sim/sim.h"

namespace muster::sim {

using LockPhase = LockClient::Phase;

// A datagram that was taken off the network, to be delivered later.
struct Withheld {
    HostId from = 0;
    HostId to = 0;
    Bytes packet;
};

struct LockCluster {
    static constexpr std::size_t members = 6;
    static constexpr DriftPpb max_drift = 10'000'000;  // the default bound of 1%

    explicit LockCluster(std::uint64_t seed = 1, std::size_t voters = 3)
        : sim(seed, with_election()), agents(sim, members, voters) {
        for (HostId host = 0; host < members; ++host)
            sim.step_wall(host, std::chrono::hours(24 * 365 * 50));
        await([&] { return agents.leader() && sim.converged(); }, 1min);
        sim.run_for(2s);
    }
    ~LockCluster() {
        CAPTURE(checker.broken());
        CHECK(checker.broken().empty());
    }
    LockCluster(const LockCluster&) = delete;
    LockCluster& operator=(const LockCluster&) = delete;

    static Options with_election() {
        Options options;
        options.node.election.emplace();
        return options;
    }

    void await(const std::function<bool()>& condition, Duration bound) {
        REQUIRE(sim.run_until(condition, bound));
    }

    // ---- Leaders ----

    HostId leader() {
        await([&] { return agents.leader().has_value(); }, 10s);
        return *agents.leader();
    }
    // Returns the next voter after `host`.
    HostId after(HostId host) const { return static_cast<HostId>((host + 1) % agents.voters()); }
    // Kills the leader, and restarts it once it has a successor. Returns the successor.
    HostId fail_over() {
        const HostId old = leader();
        sim.kill(old);
        const HostId successor = leader();
        sim.boot(old);
        return successor;
    }
    // Transfers leadership, as soon as `target` is ready for it.
    void transfer_to(HostId target) {
        const TimePoint end = sim.now() + 10s;
        while (leader() != target) {
            REQUIRE(sim.now() < end);
            sim.leader_request(leader(), election::Resign{sim.name(target)});
            sim.run_until([&] { return agents.leader() == target; }, 100ms);
        }
    }
    locks::Stats stats(HostId host) const {
        return sim.node(host).feature<LockDriver>().stats(sim.local_time(host));
    }
    locks::Extension extension(HostId voter) const {
        return locks::read_extension(*agents.record(voter)).extension;
    }
    unsigned cover(HostId voter, BytesView name) const {
        return extension(voter).covers[locks::bucket_of(name)];
    }

    // Without mirrors, a leader knows only what a handover and the reclaims tell it.
    void set_mirrors(bool enabled) {
        for (HostId voter = 0; voter < agents.voters(); ++voter)
            agents.drop_mirror_messages(voter, !enabled);
    }
    // Waits until all other voters have a current mirror. REQUIRES: locks are in use.
    void await_mirrors() {
        const HostId host = leader();
        await([&] { return stats(host).mirrored && stats(host).mirrors + 1 == agents.voters(); },
              7s);
        sim.run_for(20ms);
    }

    // ---- The network ----

    void isolate(HostId host) { sim.network().block_host(host, /*in=*/true, /*out=*/true); }
    void reconnect(HostId host) { sim.network().block_host(host, /*in=*/false, /*out=*/false); }
    // These block one direction between a voter and the other voters.
    void block_to_voters(HostId host) {
        sim.block(host, after(host));
        sim.block(host, after(after(host)));
    }
    void block_from_voters(HostId host) {
        sim.block(after(host), host);
        sim.block(after(after(host)), host);
    }
    // Withholds the lock messages of type M that match, until the next call or pass_all().
    template <class M>
    void withhold(const std::function<bool(const M&)>& matches = [](const M&) { return true; }) {
        agents.filter([this, matches](const SentDatagram& sent) {
            const std::optional<locks::Message> message = lock_message_in(sent.packet);
            const M* body = message ? std::get_if<M>(&message->body) : nullptr;
            if (body == nullptr || !matches(*body))
                return false;
            withheld.push_back({sent.from, *sent.to, Bytes(sent.packet)});
            return true;
        });
    }
    void pass_all() { agents.filter(nullptr); }
    // Drops the lock messages that match, until the next call, withhold() or pass_all().
    void drop(std::function<bool(HostId from, HostId to, const locks::Body&)> matches) {
        agents.filter([drops = std::move(matches)](const SentDatagram& sent) {
            const std::optional<locks::Message> message = lock_message_in(sent.packet);
            return message && drops(sent.from, *sent.to, message->body);
        });
    }
    // Delivers a copy of each withheld message to its recipient, or else to `to`.
    void deliver_withheld(std::optional<HostId> to = {}) {
        REQUIRE_FALSE(withheld.empty());
        for (const Withheld& each : std::vector(withheld))
            sim.inject(to.value_or(each.to), sim.endpoint(each.from), each.packet);
    }

    // ---- Clients ----

    // Acquires a lock, and waits until it is held or kept.
    LockClient& hold(HostId host, const locks::Holder::Options& options) {
        LockClient& client = clients.acquire(host, options);
        const LockPhase goal = options.keep ? LockPhase::Kept : LockPhase::Held;
        await([&] { return client.phase() == goal; }, 2s);
        return client;
    }
    // Begins to acquire a lock, and waits until the client has a place in the queue.
    LockClient& queue(HostId host, const locks::Holder::Options& options) {
        LockClient& client = clients.acquire(host, options);
        await([&] { return client.holder().last_reply().state == locks::State::Waiting; }, 3s);
        return client;
    }
    void release(LockClient& client) {
        client.release();
        await([&] { return client.phase() == LockPhase::Released; }, 2s);
    }
    // Waits until `next` holds the lock, which `previous` must have lost by then.
    void await_succession(const LockClient& previous, const LockClient& next, Duration bound) {
        await([&] { return next.holds(); }, bound);
        CHECK(previous.phase() == LockPhase::Lost);
    }
    // Makes one request without a client, and returns its reply.
    locks::Reply ask(HostId host, const locks::Request& request) {
        std::optional<locks::Reply> reply;
        agents.call(host, request, {}, [&](const auto& outcome) { reply = outcome; });
        await([&] { return reply.has_value(); }, 3s);
        return *reply;
    }
    locks::Reply unkeep(HostId host, const Bytes& name, HostId member) {
        std::optional<locks::Reply> reply;
        clients.unkeep(host, name, member, [&](const auto& outcome) { reply = outcome; });
        await([&] { return reply.has_value(); }, 3s);
        return *reply;
    }

    Sim sim;
    Agents agents;
    LockChecker checker{agents};
    LockClients clients{agents, checker};
    std::vector<Withheld> withheld;
};

// Returns the request with which `client` renews its lease.
inline locks::Hold renewal_of(const LockClient& client) {
    const locks::Holder& holder = client.holder();
    const auto ttl = std::chrono::floor<std::chrono::milliseconds>(holder.ttl());
    return {.name = holder.options().name,
            .id = holder.id(),
            .limit = holder.options().limit,
            .ttl_ms = static_cast<std::uint32_t>(ttl.count()),
            .token = holder.token(),
            .slot = holder.slot(),
            .cluster = holder.cluster()};
}

}  // namespace muster::sim
