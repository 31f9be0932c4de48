#include "tests/sim/locks/storm.h"

#include <algorithm>
#include <map>
#include <utility>

#include "agent/core/election/election.h"
#include "agent/features/locks/driver/lock_driver.h"
#include "tests/sim/locks/disk_losses.h"
#include "tests/sim/locks/faults.h"
#include "tests/sim/locks/workload.h"

namespace muster::sim {

using namespace std::chrono_literals;

namespace {

// An election, a grace period, and the expiry of a lease that was reclaimed at its end.
constexpr Duration progress_bound = 40s;
// After a recovery, the grace period lasts for the longest TTL on a slow clock.
constexpr Duration recovery_bound = progress_bound + 85s;

Options lock_storm_options(std::uint64_t seed, Random& random) {
    Options options;
    options.seed = seed;
    options.keep_events = false;
    election::Timing& timing = options.node.election.emplace().config.timing;
    timing.lease_ms = random.chance(0.2) ? 800 : 1600;
    // A wide bound turns an error in the drift arithmetic into an overlap that is easy to hit.
    timing.drift_ppm = random.chance(0.5) ? 10'000 : 100'000;
    options.node.election->config.change_pause = 1s;
    // Gossip only finds the members here, so it is slowed down to leave the time to the locks.
    options.node.swim.probe_interval = 3s;
    options.node.swim.gossip_interval = 1s;
    options.node.swim.compression = false;
    return options;
}

// Totals the leaders' counters, which start at 0 in each process.
class LeaderCounters {
public:
    explicit LeaderCounters(const Agents& agents) : agents_(agents), world_(agents.world()) {
        sample();
    }

    std::uint64_t total(std::uint64_t locks::Stats::* counter) const {
        std::uint64_t sum = 0;
        for (const auto& [run, stats] : latest_)
            sum += stats.*counter;
        return sum;
    }

private:
    void sample() {
        if (const std::optional<HostId> host = agents_.leader()) {
            latest_[{*host, world_.run_id(*host)}] =
                world_.node(*host).feature<LockDriver>().stats(world_.local_time(*host));
        }
        world_.after(500ms, [this] { sample(); });
    }

    const Agents& agents_;
    World& world_;
    std::map<std::pair<HostId, RunId>, locks::Stats> latest_;
};

// Measures how long locks have a live client that holds or awaits them, and how long they have a
// holder. A lock that is ever kept does not count, because its holder may be any earlier client.
class LockUsage {
public:
    LockUsage(World& world, const LockClients& clients) : world_(world), clients_(clients) {
        sample();
    }

    // Returns the two totals in milliseconds.
    std::pair<std::uint64_t, std::uint64_t> totals(const LockWorkload& workload) const {
        auto times = times_;
        for (const auto& [name, member] : workload.keepers())
            times.erase(name);
        std::pair<std::uint64_t, std::uint64_t> sum;
        for (const auto& [name, time] : times)
            sum = {sum.first + time.first, sum.second + time.second};
        return sum;
    }

private:
    static constexpr std::uint64_t interval_ms = 50;

    void sample() {
        std::map<Bytes, bool> in_use;
        for (const LockClient& client : clients_.holders()) {
            if (!client.has_crashed() &&
                (client.holds() || client.phase() == LockClient::Phase::Acquiring)) {
                in_use[client.holder().options().name] |= client.holds();
            }
        }
        for (const auto& [name, is_used] : in_use) {
            times_[name].first += interval_ms;
            times_[name].second += is_used ? interval_ms : 0;
        }
        world_.after(std::chrono::milliseconds(interval_ms), [this] { sample(); });
    }

    World& world_;
    const LockClients& clients_;
    std::map<Bytes, std::pair<std::uint64_t, std::uint64_t>> times_;
};

// Acquires every lock with a limit of 1 and claims a job, from `host`. Kept holds are ended first,
// and again in each round, because a Keep may still be on its way. Returns whether all succeed.
bool makes_progress(World& world, LockClients& clients, const LockWorkload& workload, HostId host,
                    Duration bound) {
    std::vector<const LockClient*> last;
    for (const LockWorkload::Lock& lock : workload.locks())
        last.push_back(&clients.acquire(host, {.name = lock.name, .ttl_ms = 6000}));
    const JobClient* job = &clients.claim(host, "last-job");
    for (const TimePoint end = world.now() + bound; world.now() < end;) {
        for (const auto& [name, member] : workload.keepers())
            clients.unkeep(host, name, member, [](const auto& /*reply*/) {});
        // The period has passed, or the clocks have just been set. Another copy of the refused
        // request may then have taken the period, so the name changes.
        if (job->ended_as(locks::State::Refused))
            job = &clients.claim(host, job->claim.name + "+");
        // A member that started after the only voter had left knows none until that one rejoins.
        for (const LockClient*& client : last)
            if (client->holder().last_reply().reason == locks::Reason::NoVoters)
                client = &clients.acquire(host, client->holder().options());
        const auto all_done = [&] {
            return job->ended_as(locks::State::Claimed) &&
                   std::ranges::all_of(last,
                                       [](const LockClient* client) { return client->holds(); });
        };
        if (world.run_until(all_done, 3s))
            return true;
    }
    return false;
}

// Wipes all voters while clients hold locks, once the members can tell the new voters of the old.
void wipe_all_voters(Agents& agents, LockChecker& checker, DiskLosses& disks) {
    World& world = agents.world();
    const auto is_known = [&] {
        const election::Election* last =
            world.node(static_cast<HostId>(world.size() - 1)).election();
        return world.converged() && last != nullptr && last->last_term().term != 0;
    };
    if (!world.run_until(is_known, 2min))
        return checker.complain("the members did not find each other and a leader");
    const std::uint64_t reported = checker.reported_losses();
    disks.wipe_all();
    if (!world.run_until([&] { return checker.reported_losses() > reported; }, 2min))
        checker.complain("the loss of all voters was not reported");
}

LockCounts count_outcomes(const LockClients& clients, const LeaderCounters& leaders,
                          const LockFaults& faults) {
    std::uint64_t grants = 0;
    std::uint64_t survived = 0;
    std::uint64_t kept = 0;
    for (const LockClient& client : clients.holders()) {
        grants += client.holder().token() != 0 ? 1U : 0U;
        survived += client.survived();
        kept += client.holder().last_reply().state == locks::State::Kept ? 1U : 0U;
    }
    const auto claims = std::ranges::count_if(
        clients.jobs(), [](const JobClient& job) { return job.ended_as(locks::State::Claimed); });
    return {grants,
            survived,
            leaders.total(&locks::Stats::reclaims),
            leaders.total(&locks::Stats::tables_adopted),
            kept,
            static_cast<std::uint64_t>(claims),
            faults.recovers() ? 1U : 0U,
            leaders.total(&locks::Stats::mirrors_adopted),
            leaders.total(&locks::Stats::revocations),
            faults.drops_mirror_messages() ? 1U : 0U};
}

}  // namespace

StormReport run_lock_storm(std::uint64_t seed, std::string* text) {
    Random random(seed ^ 0x10C5570AU);
    Options options = lock_storm_options(seed, random);
    options.keep_text = text != nullptr;
    const DriftPpb drift = DriftPpb{1000} * options.node.election->config.timing.drift_ppm;
    constexpr std::size_t voter_counts[] = {1, 1, 2, 2, 3, 3, 3, 3, 3, 3, 3, 3, 3, 5};
    const std::size_t voters = voter_counts[random.below(std::size(voter_counts))];

    World world(options);
    Agents agents(world, voters + 1 + random.below(std::uint64_t{2}), voters);
    LockChecker checker(agents);
    LockClients clients(agents, checker);
    const LeaderCounters leaders(agents);
    const Duration date = std::chrono::hours(24 * 365 * 50) + random.below(1min);
    for (HostId host = 0; host < world.size(); ++host)
        world.step_wall(host, date);
    if (!world.run_until([&] { return agents.leader().has_value(); }, 1min))
        checker.complain("the voters did not bootstrap");

    LockFaults faults(agents, checker, random.split(), drift);
    LockWorkload workload(world, clients, random.split());
    const LockUsage usage(world, clients);
    Random disk_random(seed ^ 0xD15C1055U);
    DiskLosses disks(agents, checker, disk_random.split());
    if (!faults.changes_voters() && disk_random.chance(0.4))
        disks.start();
    // Most storms are short, so that many seeds can run. Covers are lowered only in the long ones.
    world.run_for(random.chance(0.1) ? 25s : 5s + random.below(5s));
    StormReport report;
    report.seed = seed;
    report.lock_counts = count_outcomes(clients, leaders, faults);

    const auto [wanted_ms, used_ms] = usage.totals(workload);

    faults.stop();
    disks.stop();
    const bool wipes_all = !faults.changes_voters() && disk_random.chance(0.05);
    if (wipes_all)
        wipe_all_voters(agents, checker, disks);
    workload.stop();
    const TimePoint calm_since = world.now();
    auto host = static_cast<HostId>(random.below(world.size()));
    while (faults.is_lost(host))
        ++host;  // the last host is not a voter, so it is never lost
    if (!makes_progress(world, clients, workload, host,
                        faults.recovers() || wipes_all ? recovery_bound : progress_bound)) {
        checker.complain(world.name(host) + " did not get every lock and a job after the faults");
    }
    const std::uint64_t more_counts[] = {disks.single_losses(), wipes_all ? 1U : 0U,
                                         checker.reported_losses(), wanted_ms, used_ms};
    std::ranges::copy_backward(more_counts, report.lock_counts.end());
    report.agreement = world.now() - calm_since;
    report.broken = checker.broken();
    report.steps = world.steps();
    report.hash = world.transcript().hash();
    if (text != nullptr)
        *text = world.transcript().text();
    return report;
}

}  // namespace muster::sim
