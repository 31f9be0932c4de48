#include "tests/sim/locks/faults.h"

#include <utility>

#include "agent/core/election/election.h"

namespace muster::sim {

using namespace std::chrono_literals;

LockFaults::LockFaults(Agents& agents, LockChecker& checker, Random random, DriftPpb drift)
    : agents_(agents),
      world_(agents.world()),
      checker_(checker),
      random_(random),
      drift_(drift),
      calm_link_(world_.network().link()),
      interval_(1s + random_.below(3s)),
      aim_chance_(random_.chance(0.4) ? 0.15 : 0.03),
      planned_share_(random_.chance(0.4) ? 0.5 : 0.15),
      unmirrored_chance_(random_.chance(0.3) ? 0.5 : 0) {
    for (HostId voter = 0; voter < agents_.voters(); ++voter)
        agents_.drop_mirror_messages(voter, random_.chance(unmirrored_chance_));
    for (HostId host = 0; host < world_.size(); ++host)
        change_clock(host);
    loses_majority_ = agents_.voters() >= 3 && random_.chance(0.06);
    if (loses_majority_)
        later(3s, [this] { lose_majority(); });
    else
        changes_voters_ = agents_.voters() >= 3 && random_.chance(0.3);
    if (!drops_mirror_messages() && random_.chance(0.6))
        later(1s, [this] { enable_annex(); });
    world_.watch([this](HostId host, const Effects& effects) { aim(host, effects); });
    agents_.filter([this](const SentDatagram& sent) { return intercept(sent); });
    later(interval_, [this] { next(); });
}

void LockFaults::stop() {
    stopped_ = true;
    agents_.filter(nullptr);
    world_.network().heal();
    world_.network().link() = calm_link_;
    for (HostId host = 0; host < world_.size(); ++host) {
        world_.set_disk(host, {});
        world_.step_wall(host, world_.wall_time(0) - world_.wall_time(host));
        if (world_.process(host) == ProcessState::Paused)
            world_.resume(host);
        if (world_.running(host) && world_.node(host).leaving())
            world_.kill(host);
        revive(host);
    }
}

void LockFaults::later(Duration longest, std::function<void()> undo) {
    world_.after(random_.below(longest), [this, action = std::move(undo)] {
        if (!stopped_)
            action();
    });
}

HostId LockFaults::victim() {
    return random_.chance(0.4) ? agents_.leader().value_or(any_host()) : any_host();
}

void LockFaults::next() {
    later(interval_, [this] { next(); });
    if (random_.chance(planned_share_))
        return hand_over();
    switch (random_.below(std::uint64_t{12})) {
        case 0:
            return partition();
        case 1:
        case 2:
            return change_network();
        case 3:
            return change_disk();
        case 4:
            return change_clock(any_host());
        case 5:
            return change_voters();
        case 6:
            muted_ = victim();
            muted_sends_ = random_.chance(0.5);
            return later(4s, [this] { muted_.reset(); });
        default:
            return strike(victim());
    }
}

void LockFaults::aim(HostId host, const Effects& effects) {
    bool critical = effects.election_write && world_.node(host).election()->lease();
    for (const election::Event& event : effects.leadership) {
        critical = critical || event.kind == election::Event::Kind::LeaderAcquired ||
                   event.kind == election::Event::Kind::LeaderLost;
    }
    if (critical && random_.chance(aim_chance_))
        later(6ms, [this, host] { strike(host); });
}

bool LockFaults::intercept(const SentDatagram& sent) {
    const bool muted = muted_ && ((muted_ == sent.from && !muted_sends_) || muted_ == sent.to);
    const bool late = random_.chance(late_chance_);
    if ((!muted && !late) || !lock_message_in(sent.packet))
        return false;
    if (late || random_.chance(0.3)) {
        later(random_.chance(0.5) ? 1s : 10s,
              [this, to = *sent.to, from = sent.from, packet = Bytes(sent.packet)] {
                  if (world_.running(to))
                      world_.inject(to, world_.endpoint(from), packet);
              });
    }
    return muted || random_.chance(0.5);
}

// ---- Hosts ----

void LockFaults::strike(HostId host) {
    if (!world_.running(host))
        return;
    switch (random_.below(std::uint64_t{3})) {
        case 0:
            kill(host);
            return later(2s, [this, host] { revive(host); });
        case 1:
            world_.pause(host);
            return later(4s, [this, host] {
                if (world_.process(host) == ProcessState::Paused)
                    world_.resume(host);
            });
        default:
            world_.note(host, "is cut off");
            world_.network().block_host(host, random_.chance(0.8), /*out=*/true);
            return later(6s, [this, host] {
                world_.note(host, "is reachable");
                world_.network().block_host(host, /*in=*/false, /*out=*/false);
            });
    }
}

void LockFaults::kill(HostId host) {
    if (world_.running(host) || world_.process(host) == ProcessState::Paused)
        random_.chance(0.5) ? world_.crash(host) : world_.kill(host);
}

void LockFaults::revive(HostId host) {
    const ProcessState state = world_.process(host);
    if (!is_lost(host) && (state == ProcessState::Killed || state == ProcessState::Left)) {
        agents_.drop_mirror_messages(host, random_.chance(unmirrored_chance_));
        world_.boot(host);
    }
}

// Voters often share their storage, so sometimes all of their disks are slow.
void LockFaults::change_disk() {
    const HostId chosen = victim();
    const bool is_shared = random_.chance(0.5);
    const Duration longest = random_.chance(0.5) ? 300ms : 1000ms;
    for (HostId host = 0; host < world_.size(); ++host) {
        if (is_shared || host == chosen) {
            world_.set_disk(host, {.delay_mean = 2ms + random_.below(longest)});
            later(5s, [this, host] { world_.set_disk(host, {}); });
        }
    }
}

// The ends of the range are the hardest cases. A wall clock may be wrong by any amount.
void LockFaults::change_clock(HostId host) {
    world_.set_drift(host, random_.chance(0.5) ? drift_ : -drift_);
    const Duration range = random_.chance(0.1) ? Duration(1h) : Duration(40s);
    world_.step_wall(host, random_.below(range) - range / 2);
}

// ---- The network ----

void LockFaults::partition() {
    std::vector<Hosts> sides(2);
    for (HostId host = 0; host < world_.size(); ++host) {
        sides[random_.below(sides.size())].push_back(host);
        world_.note(host, sides[0].empty() || sides[0].back() != host ? "is in B" : "is in A");
    }
    world_.network().partition(sides);
    later(6s, [this] { world_.network().partition({}); });
}

void LockFaults::change_network() {
    Link& link = world_.network().link();
    link = calm_link_;
    link.loss = random_.chance(0.5) ? 0.15 : 0;
    link.duplication = random_.chance(0.3) ? 0.2 : 0;
    link.delay_mean += random_.chance(0.3) ? random_.below(60ms) : 0ms;
    late_chance_ = random_.chance(0.6) ? 0.15 : 0;
}

// ---- Leaders and voters ----

void LockFaults::hand_over() {
    const std::optional<HostId> leader = agents_.leader();
    if (!leader || world_.node(*leader).leaving())
        return;
    if (random_.chance(0.15)) {
        world_.leave(*leader);
        return later(3s, [this, host = *leader] {
            kill(host);
            revive(host);
        });
    }
    election::Resign resign;
    if (agents_.voters() > 1 && random_.chance(0.8)) {
        const std::size_t step = 1 + random_.below(agents_.voters() - 1);
        resign.target = world_.name(static_cast<HostId>((*leader + step) % agents_.voters()));
    }
    world_.leader_request(*leader, resign);
}

void LockFaults::enable_annex() {
    later(3s, [this] { enable_annex(); });
    if (const std::optional<HostId> leader = agents_.leader(); leader && random_.chance(0.5))
        world_.leader_request(*leader, election::EnableAnnex{});
}

void LockFaults::change_voters() {
    const std::optional<HostId> leader = agents_.leader();
    const auto host = static_cast<HostId>(random_.below(agents_.voters()));
    if (!changes_voters_ || !leader || host == leader)
        return;
    using Action = election::ChangeVoters::Action;
    election::ChangeVoters change;
    change.name = world_.name(host);
    const bool votes = agents_.record(*leader)->voter_named(change.name) != nullptr;
    change.action = votes ? Action::Remove : Action::Add;
    world_.leader_request(*leader, change);
}

// The survivor was cut off for a while, so it may lack the last records.
void LockFaults::lose_majority() {
    const auto survivor = static_cast<HostId>(random_.below(agents_.voters()));
    world_.network().block_host(survivor, /*in=*/true, /*out=*/true);
    later(2s, [this, survivor] {
        for (HostId host = 0; host < agents_.voters(); ++host) {
            if (host != survivor) {
                lost_.insert(host);
                kill(host);
            }
        }
        checker_.on_majority_lost();
        world_.network().block_host(survivor, /*in=*/false, /*out=*/false);
        recover(survivor);
    });
}

// The operator keeps trying, also after the faults have stopped.
void LockFaults::recover(HostId survivor) {
    const election::Record* record = agents_.record(survivor);
    if (record != nullptr && record->voters.size() == 1 && agents_.leader())
        return;
    if (world_.running(survivor) && record != nullptr && record->voters.size() > 1)
        world_.leader_request(survivor, election::Recover{{world_.name(survivor)}});
    world_.after(500ms, [this, survivor] { recover(survivor); });
}

}  // namespace muster::sim
