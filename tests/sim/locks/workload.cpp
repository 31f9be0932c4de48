#include "tests/sim/locks/workload.h"

#include <algorithm>

namespace muster::sim {

using namespace std::chrono_literals;

LockWorkload::LockWorkload(World& world, LockClients& clients, Random random)
    : world_(world),
      clients_(clients),
      random_(random),
      mixed_limits_(random_.chance(0.4)),
      keep_chance_(random_.chance(0.4) ? 0.25 : 0) {
    for (std::uint64_t count = 1 + random_.below(std::uint64_t{3}); count > 0; --count) {
        const auto limit = static_cast<std::uint32_t>(1 + random_.below(std::uint64_t{3}));
        locks_.push_back({"lock-" + std::to_string(random_.next() % 1000 * 10 + count), limit});
    }
    for (std::uint64_t count = 3 + random_.below(std::uint64_t{3}); count > 0; --count)
        world_.after(random_.below(1s), [this] { work(); });
    if (random_.chance(0.4))
        claim();
}

void LockWorkload::work() {
    if (stopped_)
        return;
    const HostId host = any_host();
    const Lock& lock = locks_[random_.below(locks_.size())];
    constexpr std::uint32_t ttls_ms[] = {2000, 2000, 2000, 3000, 3000, 4000, 4000, 6000};
    locks::Holder::Options options{.name = lock.name,
                                   .limit = lock.limit,
                                   .ttl_ms = ttls_ms[random_.below(std::size(ttls_ms))],
                                   .wait = random_.chance(0.8)};
    if (random_.chance(keep_chance_) && keeping_.emplace(lock.name, host).second) {
        options.keep = true;
        keepers_.emplace(lock.name, host);
    } else if (mixed_limits_) {
        options.limit = static_cast<std::uint32_t>(1 + random_.below(std::uint64_t{lock.limit}));
    }
    LockClient& client = clients_.acquire(host, options);
    if (random_.chance(0.15))
        client.latency = {random_.below(600ms), random_.below(600ms)};
    const Duration longest = random_.chance(0.3) ? 8s : 500ms;
    supervise(client, random_.below(longest), never);
}

// Polls the client. `until` is when its work ends, or `never` before that has begun.
void LockWorkload::supervise(LockClient& client, Duration hold_time, TimePoint until) {
    using Phase = LockClient::Phase;
    const Phase phase = client.phase();
    if (until == never && (phase == Phase::Held || phase == Phase::Kept))
        until = world_.now() + hold_time;
    const bool active = phase == Phase::Acquiring || phase == Phase::Held || phase == Phase::Kept;
    if (stopped_ || !active || world_.now() >= until)
        return finish(client);
    if (phase == Phase::Held && random_.chance(0.015))
        clients_.revoke(any_host(), client);
    if (random_.chance(0.01)) {
        client.pause();
        world_.after(random_.below(5s), [&client] { client.resume(); });
    }
    world_.after(random_.below(400ms),
                 [this, &client, hold_time, until] { supervise(client, hold_time, until); });
}

void LockWorkload::finish(LockClient& client) {
    if (!stopped_ && random_.chance(0.1))
        client.crash();
    else
        client.release();
    if (client.holder().options().keep)
        return unkeep(client.holder().options().name, client.host());
    world_.after(random_.below(1s), [this] { work(); });
}

// One attempt, which may fail or be skipped. The member's next keeper then takes the hold over.
void LockWorkload::unkeep(const Bytes& name, HostId member) {
    const auto go_on = [this, name, member](const std::optional<locks::Reply>& /*reply*/) {
        keeping_.erase({name, member});
        world_.after(random_.below(1s), [this] { work(); });
    };
    if (stopped_ || random_.chance(0.2))
        return go_on(std::nullopt);
    clients_.unkeep(random_.chance(0.7) ? member : any_host(), name, member, go_on);
}

// Several members claim at about the same time, as cron makes them. A period lasts a minute, so
// the name changes now and then to give the storm more than one decision.
void LockWorkload::claim() {
    if (stopped_)
        return;
    const Bytes name = "job-" + std::to_string(random_.below(std::uint64_t{4}));
    for (int i = 0; i < 2; ++i)
        world_.after(random_.below(10ms), [this, name] { clients_.claim(any_host(), name); });
    world_.after(random_.below(5s), [this] { claim(); });
}

}  // namespace muster::sim
