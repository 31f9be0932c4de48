#include "tests/sim/storm.h"

#include <algorithm>

namespace muster::sim {

using cluster::Status;
using namespace std::chrono_literals;

Storm::Storm(World& world, StormOptions storm_options)
    : world_(world), options_(storm_options), random_(world.seed() ^ 0x5707A11DU) {
    // Recovery actions are always enabled. Otherwise all hosts would end up dead.
    choose(8, &Storm::boot, /*always=*/true);
    choose(4, &Storm::heal, /*always=*/true);
    choose(4, &Storm::kill);
    choose(4, &Storm::stop_or_go);
    choose(3, &Storm::part);
    choose(3, &Storm::block);
    choose(2, &Storm::clog);
    choose(4, &Storm::change_link);
    choose(2, &Storm::congest);
    choose(4, &Storm::change_tags);
    choose(1, &Storm::slow_down);
    choose(2, &Storm::sleep_or_wake);
    choose(2, &Storm::jam_or_free);
    choose(2, &Storm::set_clock);
    choose(2, &Storm::come_and_go);
    choose(3, &Storm::trouble_disk);
    if (options_.talk) {
        choose(12, &Storm::talk, /*always=*/true);
        world_.respond_with([](HostId, const cluster::IncomingQuery&) { return Bytes("yes"); });
    }
    if (options_.leaves) {
        choose(3, &Storm::leave, /*always=*/true);
        choose(2, &Storm::force_leave);
    }
}

void Storm::choose(unsigned weight, Action action, bool always) {
    if (always || random_.chance(0.75))
        choices_.push_back({1 + random_.below(std::uint64_t{2} * weight), action});
}

void Storm::run() {
    for (std::size_t i = 0; i < options_.hosts; ++i) {
        const HostId host = world_.add();
        if (host < options_.voters) {
            election::Config& config = world_.config(host).election->config;
            config.candidate = true;
            config.expect = static_cast<std::uint8_t>(options_.voters);
        }
    }
    for (HostId host = 0; host < options_.hosts; ++host) {
        if (options_.seeds)
            world_.set_seeds(host, {0, 1});
        world_.boot(host);
        if (!options_.seeds && host != 0)
            world_.join(host, {0});
    }
    world_.run_for(10s);
    const TimePoint end = world_.now() + options_.length;
    while (world_.now() < end) {
        act();
        world_.run_for(50ms + random_.below(Duration(3s)));
    }
}

void Storm::act() {
    std::uint64_t total = 0;
    for (const Choice& choice : choices_)
        total += choice.weight;
    std::uint64_t dice = random_.below(total);
    for (const Choice& choice : choices_) {
        if (dice < choice.weight) {
            (this->*choice.action)();
            return;
        }
        dice -= choice.weight;
    }
}

void Storm::stop_faults() {
    if (world_.now() < flips_until_)
        world_.run_for(flips_until_ - world_.now());
    heal();
    world_.network().link() = Link{};
    world_.network().bottleneck().set_limits({});
    for (const auto& [from, to] : clogged_)
        world_.network().link(from, to) = Link{};
    for (HostId host = 0; host < world_.size(); ++host) {
        world_.set_work(host, 0s);
        world_.set_drift(host, 0);
        world_.set_disk(host, DiskHealth{});
        world_.unclog(host);
        if (world_.host(host).asleep)
            world_.wake_up(host);
        else if (world_.process(host) == ProcessState::Paused)
            world_.resume(host);
    }
    if (options_.leaves)
        world_.run_for(15s);  // lets pending leaves complete
    // A voter whose disk has failed votes again only after a restart.
    for (HostId host = 0; host < std::max<std::size_t>(options_.voters, options_.seeds ? 2 : 0);
         ++host) {
        if (world_.host(host).slot_failed && world_.running(host))
            world_.kill(host);
        if (!world_.running(host))
            start(host);
    }
}

std::size_t Storm::reunite() {
    if (options_.seeds)
        return 0;
    const auto runs = [&](HostId host) { return world_.running(host); };
    if (hosts(runs).empty())  // all have left, so restart one
        world_.boot(0);
    const std::vector<HostId> running = hosts(runs);
    std::vector<HostId> known{running.front()};
    for (std::size_t i = 0; i < known.size(); ++i) {
        for (const HostId host : running) {
            const bool new_here = !std::ranges::contains(known, host);
            if (new_here && (knows(known[i], host) || knows(host, known[i])))
                known.push_back(host);
        }
    }
    std::size_t strangers = 0;
    for (const HostId host : running) {
        if (options_.leaves || !std::ranges::contains(known, host)) {
            ++strangers;
            world_.join(host, {running.front()});
        }
    }
    return strangers;
}

bool Storm::knows(HostId observer, HostId subject) const {
    const Seen seen = world_.sees(observer, subject);
    return seen.status != Status::None && seen.status != Status::Left &&
           seen.endpoint == world_.endpoint(subject);
}

std::vector<HostId> Storm::hosts(const std::function<bool(HostId)>& wanted) const {
    std::vector<HostId> found;
    for (HostId host = 0; host < world_.size(); ++host)
        if (wanted(host))
            found.push_back(host);
    return found;
}

std::optional<HostId> Storm::pick(const std::function<bool(HostId)>& wanted) {
    const std::vector<HostId> found = hosts(wanted);
    if (found.empty())
        return std::nullopt;
    return found[random_.below(found.size())];
}

// ---- faults ----

void Storm::kill() {
    const auto runs = [&](HostId host) { return world_.running(host); };
    if (hosts(runs).size() > 2) {
        const HostId victim = *pick(runs);
        random_.chance(0.3) ? world_.crash(victim) : world_.kill(victim);
    }
}

void Storm::boot() {
    const auto host = pick([&](HostId candidate) {
        const ProcessState process = world_.process(candidate);
        return process == ProcessState::Killed || process == ProcessState::Left;
    });
    if (!host)
        return;
    if (options_.leaves && random_.chance(0.2))
        world_.move(*host);
    start(*host);
}

void Storm::start(HostId host) {
    world_.boot(host);
    if (!options_.seeds)
        world_.join(host, {*pick([&](HostId candidate) { return candidate != host; })});
}

void Storm::leave() {
    const auto runs = [&](HostId host) { return world_.running(host); };
    if (hosts(runs).size() > 2)
        world_.leave(*pick(runs));
}

void Storm::force_leave() {
    const auto host = pick([&](HostId candidate) { return world_.running(candidate); });
    const auto whom = static_cast<HostId>(random_.below(world_.size()));
    if (host && *host != whom)
        world_.force_leave(*host, world_.name(whom), /*prune=*/random_.chance(0.3));
}

void Storm::stop_or_go() {
    const auto stopped = pick([&](HostId host) {
        return world_.process(host) == ProcessState::Paused && !world_.host(host).asleep;
    });
    if (stopped) {
        world_.resume(*stopped);
        return;
    }
    const auto runs = [&](HostId host) { return world_.running(host); };
    if (hosts(runs).size() > 2)
        world_.pause(*pick(runs));
}

// Partitions by a random side per host, by a random size, or one against all. The partition is
// symmetric or one-way.
void Storm::part() {
    std::vector<HostId> order = hosts([](HostId) { return true; });
    random_.shuffle(order);
    std::size_t size = 1;
    switch (random_.below(3)) {
        case 0:
            for (std::size_t i = 2; i < order.size(); ++i)
                size += random_.below(2) == 0 ? 1U : 0U;
            break;
        case 1:
            size = 1 + static_cast<std::size_t>(random_.below(order.size() - 1));
            break;
        default:
            break;
    }
    const auto middle = order.begin() + static_cast<std::ptrdiff_t>(size);
    const Hosts near(order.begin(), middle);
    const Hosts far(middle, order.end());
    if (random_.chance(0.5)) {
        world_.network().partition({near, far});
        return;
    }
    for (const HostId from : near)
        for (const HostId to : far)
            world_.network().block(from, to, Traffic::Both);
}

void Storm::block() {
    const auto from = static_cast<HostId>(random_.below(world_.size()));
    const auto to = static_cast<HostId>(random_.below(world_.size()));
    const Traffic kinds[] = {Traffic::Both, Traffic::Datagrams, Traffic::Streams};
    world_.network().block(from, to, kinds[random_.below(3)]);
}

// What is sent on the link meanwhile arrives late, and out of order.
void Storm::clog() {
    const auto from = static_cast<HostId>(random_.below(world_.size()));
    const auto to = static_cast<HostId>(random_.below(world_.size()));
    Link& link = world_.network().link(from, to);
    link = world_.network().link();
    link.delay_min = random_.below(Duration(5s));
    link.delay_mean = link.delay_min + 30ms;
    clogged_.emplace_back(from, to);
    world_.after(link.delay_min, [&network = world_.network(), from, to] {
        network.link(from, to) = network.link();
    });
}

void Storm::heal() {
    world_.network().heal();
}

void Storm::change_link() {
    const auto up_to = [&](double most) {
        return random_.chance(0.5) ? 0 : most * static_cast<double>(random_.below(1000)) / 1000;
    };
    Link& link = world_.network().link();
    link.loss = up_to(0.3);
    link.duplication = up_to(0.5);
    link.breakage = up_to(0.3);
    link.stall = up_to(0.1);
    link.mtu = random_.chance(0.1) ? 576 : Link{}.mtu;
    link.delay_min = random_.below(Duration(30ms));
    link.delay_mean = link.delay_min + random_.below(Duration(70ms));
}

// All hosts share a link of about one to ten times their idle traffic, or it is fast again.
void Storm::congest() {
    Bottleneck::Limits limits;
    if (random_.chance(0.5)) {
        limits.bits_per_second = world_.size() * (3'000 + random_.below(std::uint64_t{27'000}));
        limits.queue = 100ms + random_.below(Duration(2s));
    }
    world_.network().bottleneck().set_limits(limits);
}

void Storm::change_tags() {
    const auto host = pick([&](HostId candidate) { return world_.running(candidate); });
    if (host)
        world_.set_tags(*host, {{"turn", std::to_string(++turn_)}});
}

void Storm::talk() {
    const auto host = pick([&](HostId candidate) { return world_.running(candidate); });
    if (!host)
        return;
    const Bytes name = "talk-" + std::to_string(++turn_);
    switch (random_.below(3)) {
        case 0:
            world_.user_event(*host, name, "", /*coalesce=*/random_.chance(0.5));
            return;
        case 1: {
            cluster::QueryRequest wanted;
            wanted.name = name;
            wanted.wants_acks = random_.chance(0.5);
            wanted.relay_factor = static_cast<std::uint8_t>(random_.below(4));
            world_.query(*host, wanted);
            return;
        }
        default:
            world_.change_keys(*host, cluster::KeyAction::List, {});
            return;
    }
}

// Models a suspended laptop or a migrating virtual machine.
void Storm::sleep_or_wake() {
    const auto asleep = pick([&](HostId host) { return world_.host(host).asleep; });
    if (asleep) {
        world_.wake_up(*asleep);
        return;
    }
    const auto runs = [&](HostId host) { return world_.running(host); };
    if (hosts(runs).size() > 2)
        world_.suspend(*pick(runs));
}

void Storm::jam_or_free() {
    const auto host = pick([&](HostId candidate) { return world_.running(candidate); });
    if (host)
        world_.host(*host).clogged ? world_.unclog(*host) : world_.clog(*host);
}

void Storm::set_clock() {
    const auto host = static_cast<HostId>(random_.below(world_.size()));
    constexpr std::int64_t one_percent = 10'000'000;
    if (random_.chance(0.3)) {
        world_.step_wall(host, random_.below(Duration(2h)) - 1h);
        return;
    }
    if (options_.voters == 0 && random_.chance(0.3)) {
        world_.leap(host, random_.below(Duration(1min)));
        return;
    }
    world_.set_drift(
        host, static_cast<DriftPpb>(random_.below(std::uint64_t{2} * one_percent)) - one_percent);
}

void Storm::come_and_go() {
    const auto host = static_cast<HostId>(random_.below(world_.size()));
    const auto other = static_cast<HostId>(random_.below(world_.size()));
    const World::Flip flip{.shut = 100ms + random_.below(Duration(5s)),
                           .open = 100ms + random_.below(Duration(5s)),
                           .length = random_.below(Duration(30s))};
    flips_until_ = std::max(flips_until_, world_.now() + flip.length);
    if (random_.chance(0.5)) {
        world_.flip_link(host, other, flip);
    } else {
        const auto side = random_.below(3);
        world_.flip_host(host, side != 1, side != 2, flip);
    }
}

void Storm::trouble_disk() {
    const auto host = static_cast<HostId>(random_.below(world_.size()));
    DiskHealth health;
    switch (random_.below(6)) {
        case 0:
            health.delay_mean = 10ms + random_.below(Duration(1s));
            break;
        case 1:
            health.failure = 0.1;
            break;
        case 2:
            health.capacity = 0;
            break;
        case 3:
            health.stuck = true;
            break;
        default:
            break;  // healthy again
    }
    world_.set_disk(host, health);
}

void Storm::slow_down() {
    const auto host = static_cast<HostId>(random_.below(world_.size()));
    world_.set_work(host, random_.chance(0.5) ? Duration(0s) : random_.below(Duration(50ms)));
}

}  // namespace muster::sim
