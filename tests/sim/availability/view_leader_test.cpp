// Which member leads without voters, and when it repeats `unfenced-leader`
// (docs/internals/events.md, "A leader without voters").
#include <algorithm>
#include <iterator>
#include <set>

#include "agent/features/history/leader_tracker.h"
#include "swim/address_change.h"
#include "swim/base/startup.h"
#include "swim/wire/codec.h"
#include "tests/sim/availability/small_cluster.h"
#include "tests/sim/settings.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

// Records the `unfenced-leader` events in which a host names itself. Each of them would run the
// role hook on that host.
class Claims {
public:
    explicit Claims(Sim& sim) : sim_(sim) {
        sim.watch([this](HostId host, const Effects& effects) { observe(host, effects); });
    }

    const Hosts& hosts() const { return hosts_; }
    void clear() { hosts_.clear(); }
    // Returns the running hosts whose last event named themselves, and which so have the role.
    Hosts holders() const {
        Hosts running;
        std::ranges::copy_if(holders_, std::back_inserter(running),
                             [this](HostId host) { return sim_.running(host); });
        return running;
    }

private:
    void observe(HostId host, const Effects& effects) {
        const Node& node = sim_.node(host);
        history::LeaderTracker::View view;
        if (has_view(node.start_phase())) {
            const election::LeaderStatus status = sim_.leader(host);
            view = {status.leader.value_or(""), status.self};
        }
        std::vector<history::Change> changes;
        changes.reserve(effects.events.size());
        for (const MemberEvent& event : effects.events)
            changes.push_back(history::change_of(event));
        history::LeaderTracker& tracker = trackers_[{host, sim_.run_id(host)}];
        tracker.request();
        tracker.annotate(view, changes);
        if (!tracker.poll(view, node.stats().refutations))
            return;
        holders_.erase(host);
        if (view.is_self) {
            hosts_.push_back(host);
            holders_.insert(host);
        }
    }

    Sim& sim_;
    std::map<std::pair<HostId, RunId>, history::LeaderTracker> trackers_;
    Hosts hosts_;
    std::set<HostId> holders_;
};

// For a while, each host changes a tag, its service's health or a shared setting every few seconds.
// Like a refutation, such a change can raise the host's incarnation.
class Changes {
public:
    explicit Changes(Sim& sim) : sim_(sim), settings_(sim), random_(sim.seed()) {}

    void make_for(Duration length) {
        for (HostId host = 0; host < sim_.size(); ++host)
            for (Duration at = random_.below(2s); at < length; at += random_.below(4s))
                sim_.after(at, [this, host] { make_one(host); });
    }

private:
    void make_one(HostId host) {
        if (!sim_.running(host))
            return;
        const std::string value = std::to_string(random_.next());
        const std::uint64_t kind = random_.below(3);
        if (kind == 0)
            sim_.set_tags(host, {{"version", value}});
        else if (kind == 1)
            sim_.set_services(host, {{{.name = {"web"}, .port = 80, .up = random_.chance(0.5)}}});
        else if (settings_.driver(host).accepts_writes())
            REQUIRE(settings_.write(host, "release", value));
    }

    Sim& sim_;
    Settings settings_;
    Random random_;
};

// Starts a cluster with seeds, in which host 0 leads.
void form(Sim& sim, std::size_t size) {
    for (std::size_t i = 0; i < size; ++i)
        sim.add();
    for (HostId host = 0; host < size; ++host) {
        sim.set_seeds(host, {0, 1});
        sim.boot(host);
    }
    sim.run_for(30s);
    REQUIRE(sim.converged());
    REQUIRE(sim.leader(0).self);
}

void interrupt(Sim& sim, HostId host, const std::string& outage, Duration length) {
    if (outage == "cut") {
        sim.cut_off(host);
        sim.run_for(length);
        sim.heal();
    } else if (outage == "pause") {
        sim.pause(host);
        sim.run_for(length);
        sim.resume(host);
    } else {
        sim.suspend(host);
        sim.run_for(length);
        sim.wake_up(host);
    }
}

// Returns whether a command may run on `host` under `muster run --as-leader --unfenced`.
bool is_granted_lease(Sim& sim, HostId host) {
    const election::LeaseClaim claim{.holder = 1, .name = "job", .unfenced = true};
    const election::Reply* reply = sim.leader_reply(sim.leader_request(host, claim));
    REQUIRE(reply != nullptr);
    return reply->error.empty();
}

TEST_CASE("View leader: the last claim after an outage is the leader's") {
    Sim sim{GENERATE(from_range(seeds(1))), SmallCluster::options()};
    const Duration length = GENERATE(as<Duration>{}, 5s, 6s, 7s, 10s, 45s, 3h);
    const std::size_t size = GENERATE_COPY(range(2U, length > 1h ? 3U : 4U));
    const HostId absent = GENERATE(0U, 1U);
    const std::string outage = GENERATE("cut", "pause", "suspend");
    const bool is_slow = GENERATE(false, true);
    CAPTURE(size, absent, outage, length / 1s, is_slow);
    if (is_slow)  // round trips of 600 ms, the most that the manual allows
        sim.network().link() = {.delay_min = 280ms, .delay_mean = 300ms};
    Claims claims(sim);
    form(sim, size);
    claims.clear();
    interrupt(sim, absent, outage, length);
    sim.run_for(2min);
    REQUIRE(sim.converged());
    // A short outage may end before any host has failed.
    CHECK((claims.hosts().empty() ? length < 45s : claims.hosts().back() == 0));
    claims.clear();
    sim.run_for(1min);
    CHECK(claims.hosts().empty());
}

TEST_CASE("View leader: changes on both sides of an outage do not cost it the last claim") {
    Sim sim{GENERATE(from_range(seeds(12))), SmallCluster::options()};
    const std::size_t size = GENERATE(range(2U, 7U));
    const HostId absent = GENERATE(0U, 1U);
    Random random(sim.seed() * 100 + size * 2 + absent);
    const Duration length = 4s + random.below(random.chance(0.5) ? 4s : 16s);
    const std::string outage = std::array{"cut", "cut", "pause", "suspend"}.at(random.below(4));
    const bool is_slow = random.chance(0.25);
    CAPTURE(size, absent, outage, length / 1ms, is_slow);
    if (is_slow)
        sim.network().link() = {.delay_min = 280ms, .delay_mean = 300ms};
    Claims claims(sim);
    Changes changes(sim);
    form(sim, size);
    claims.clear();
    changes.make_for(length + 3s);
    interrupt(sim, absent, outage, length);
    sim.run_for(40s);
    sim.settle(repair);
    CHECK((claims.hosts().empty() || claims.hosts().back() == 0));
    claims.clear();
    changes.make_for(10s);
    sim.run_for(15s);
    CHECK(claims.hosts().empty());
}

TEST_CASE("View leader: a follower that pauses briefly causes no claim") {
    Sim sim{GENERATE(from_range(seeds(3))), SmallCluster::options()};
    Claims claims(sim);
    Changes changes(sim);
    form(sim, GENERATE(2U, 3U));
    claims.clear();
    changes.make_for(GENERATE(0s, 50s));
    for (int i = 0; i < 5; ++i) {
        interrupt(sim, 1, "pause", 2500ms);
        sim.run_for(8s);
    }
    REQUIRE(sim.count(1, MemberEvent::Kind::Cleared) > 0);
    CHECK(claims.hosts().empty());
}

TEST_CASE("View leader: nine isolated hosts that return one by one do not get it held out") {
    Sim sim{GENERATE(from_range(seeds(3))), SmallCluster::options()};
    const Duration spacing = GENERATE(as<Duration>{}, 1s, 1500ms, 2s);
    CAPTURE(spacing / 1ms);
    Claims claims(sim);
    form(sim, 10);
    for (HostId host = 1; host < 10; ++host)
        sim.network().block_host(host, /*in=*/true, /*out=*/true);
    sim.run_for(2min);
    const TimePoint repaired = sim.now();
    for (HostId host = 1; host < 10; ++host) {
        sim.network().block_host(host, /*in=*/false, /*out=*/false);
        sim.run_for(spacing);
    }
    sim.run_for(2min);
    CHECK(sim.converged());
    CHECK(sim.node(0).stats().refutations <= 2);
    for (HostId host = 1; host < 10; ++host)
        CHECK(sim.first(host, 0, Status::Failed, repaired) == never);
    CHECK(claims.hosts().back() == 0);
}

TEST_CASE("View leader: isolated groups that return in turn do not get it held out") {
    Sim sim{GENERATE(from_range(seeds(3))), SmallCluster::options()};
    const auto [size, group_size] =
        GENERATE(table<HostId, HostId>({{6, 1}, {10, 1}, {10, 2}, {11, 2}}));
    const Duration spacing = 1s + Random(sim.seed()).below(2s);
    CAPTURE(size, group_size, spacing / 1ms);
    Claims claims(sim);
    Changes changes(sim);
    form(sim, size);
    std::vector<Hosts> groups((size + group_size - 1) / group_size);
    for (HostId host = 0; host < size; ++host)
        groups[(host + size % group_size) / group_size].push_back(host);
    sim.network().partition(groups);
    changes.make_for(sim.seed() % 2 == 0 ? 0s : 50s);
    sim.run_for(40s);
    const TimePoint repaired = sim.now();
    while (groups.size() > 1) {
        groups[0].append_range(groups.back());
        groups.pop_back();
        sim.heal();
        sim.network().partition(groups);
        sim.run_for(spacing);
    }
    sim.run_for(30s);
    sim.settle(repair);
    for (HostId host = 1; host < size; ++host)
        CHECK(sim.first(host, 0, Status::Failed, repaired) == never);
    CHECK(claims.hosts().back() == 0);
}

TEST_CASE("View leader: only a leader that returns is made to refute, by counted notices") {
    Sim sim{GENERATE(from_range(seeds(2))), SmallCluster::options()};
    const bool is_first_notice_lost = GENERATE(false, true);
    const HostId absent = GENERATE(0U, 2U);
    CAPTURE(absent, is_first_notice_lost);
    std::size_t sent_packets = 0;
    sim.tap([&](const SentDatagram&) { ++sent_packets; });
    sim.start(3);
    sim.run_for(20s);
    REQUIRE(sim.leader(0).self);
    sim.network().block_host(absent, /*in=*/true, /*out=*/true);
    sim.run_for(2min);  // the wire tables reap the verdicts
    REQUIRE(sim.leader(absent == 0 ? 1 : 2).self);
    std::size_t notices = 0;
    sim.filter([&](const SentDatagram& sent) {
        return carries<swim::Suspect>(sent.packet) && ++notices == 1 && is_first_notice_lost;
    });
    sim.network().heal();
    sim.run_for(1min);
    CHECK(sim.converged());
    CHECK(notices >= 1 + one_if(is_first_notice_lost));
    CHECK(notices <= (absent == 0 ? 2 : 1) + one_if(is_first_notice_lost));
    std::size_t counted = 0;
    for (const HostId host : {0U, 1U, 2U})
        counted += sim.node(host).stats().packets_out;
    CHECK(counted == sent_packets);
    // The second follower may see the leader return with its first refutation.
    CHECK(sim.node(0).stats().refutations >= 1);
    CHECK(sim.node(0).stats().refutations <= 1 + one_if(absent == 0));
    for (const HostId host : {1U, 2U})
        CHECK(sim.node(host).stats().refutations == 0);
}

TEST_CASE("View leader: the leader of two hosts refutes after its stand-in has begun to lead") {
    Sim sim{GENERATE(from_range(seeds(2))), SmallCluster::options()};
    const Duration absence = 100ms * GENERATE(range(44, 80));
    const bool is_suspended = GENERATE(false, true);
    CAPTURE(absence / 1ms, is_suspended);
    sim.start(2);
    sim.run_for(20s);
    if (is_suspended) {
        sim.suspend(0);
        sim.after(absence, [&] { sim.wake_up(0); });
    } else {
        sim.network().block_host(0, /*in=*/true, /*out=*/true);
        sim.after(absence, [&] { sim.network().heal(); });
    }
    const bool had_stand_in = sim.run_until([&] { return sim.leader(1).self; }, 20s);
    const std::uint64_t before = sim.node(0).stats().refutations;
    sim.run_for(20s);
    CHECK(sim.converged());
    CHECK((sim.node(0).stats().refutations > before) == had_stand_in);
}

TEST_CASE("View leader: a refutation that crosses the verdict does not spare the leader a repeat") {
    Sim sim{GENERATE(from_range(seeds(3))), SmallCluster::options()};
    Claims claims(sim);
    form(sim, 2);
    const std::uint64_t before = sim.node(0).stats().refutations;
    sim.pause(0);
    REQUIRE(sim.run_until([&] { return sim.sees(1, 0).suspect; }, 20s));
    // The leader refutes at once, but that takes longer to arrive than the suspicion lasts.
    sim.network().link(0, 1) = {.delay_min = 5s, .delay_mean = 5s};
    sim.resume(0);
    if (GENERATE(false, true)) {  // a push/pull with the old incarnation arrives first
        sim.network().link(0, 1) = {.delay_min = 4010ms, .delay_mean = 4010ms};
        sim.join(0, {1});
        sim.network().link(0, 1) = {.delay_min = 5s, .delay_mean = 5s};
    }
    REQUIRE(sim.run_until([&] { return sim.leader(1).self; }, 20s));
    REQUIRE(sim.node(0).stats().refutations == before + 1);
    sim.network().link(0, 1) = {};
    sim.run_for(1min);
    CHECK(sim.converged());
    CHECK(sim.node(0).stats().refutations == before + 2);
    CHECK(claims.hosts().back() == 0);
}

TEST_CASE("View leader: changes of tags after its refutation cause no further notice") {
    Sim sim{GENERATE(from_range(seeds(3))), SmallCluster::options()};
    form(sim, 2);
    interrupt(sim, 0, "cut", 20s);
    REQUIRE(sim.run_until([&] { return sim.node(0).stats().refutations > 0; }, 1min));
    for (int i = 0; i < 20; ++i) {
        sim.run_for(500ms);
        sim.set_tags(0, {{"version", std::to_string(i)}});
    }
    CHECK(sim.node(0).stats().refutations == 1);
}

TEST_CASE("View leader: a stand-in sends its notice even if another member returns first") {
    Sim sim{GENERATE(from_range(seeds(3))), SmallCluster::options()};
    form(sim, 4);
    sim.network().partition({{0}, {1}, {2, 3}});
    for (const char* version : {"1", "2"}) {
        sim.set_tags(0, {{"version", version}});
        sim.run_for(30s);
    }
    REQUIRE(sim.leader(2).self);
    sim.heal();
    sim.cut_off(0);
    sim.run_for(40s);
    REQUIRE(sim.leader(2).leader == sim.name(1));
    std::set<HostId> senders;
    sim.tap([&](const SentDatagram& sent) {
        if (carries<swim::Suspect>(sent.packet))
            senders.insert(sent.from);
    });
    sim.heal();
    sim.settle(repair);
    CHECK(senders == std::set<HostId>{1, 2});
}

TEST_CASE("View leader: a follower whose link keeps failing does not get it held out") {
    Sim sim{GENERATE(from_range(seeds(3))), SmallCluster::options()};
    Random random(sim.seed());
    const Duration down = 5s + random.below(6s);
    const Duration up = 1s + random.below(6s);
    CAPTURE(down / 1ms, up / 1ms);
    form(sim, 3);
    const TimePoint begin = sim.now();
    for (int i = 0; i < 30; ++i) {
        interrupt(sim, 2, "cut", down);
        sim.run_for(up);
    }
    CHECK(sim.first(1, 0, Status::Failed, begin) == never);
}

TEST_CASE("View leader: a copy of the leader never leads, and the original keeps its role") {
    Sim sim{GENERATE(from_range(seeds(3))), SmallCluster::options()};
    const std::size_t size = GENERATE(2U, 3U);
    const std::string copy = GENERATE("of the disk", "of the disk, unable to join", "of the name");
    CAPTURE(size, copy);
    Claims claims(sim);
    form(sim, size);
    claims.clear();
    const HostId clone = sim.add();
    sim.config(clone).swim.name = sim.name(0);
    sim.set_seeds(clone, {1});
    if (copy.starts_with("of the disk"))
        sim.copy_disk(0, clone);
    for (HostId host = 1; host < size && copy.ends_with("join"); ++host)
        sim.block(clone, host);
    sim.boot(clone);
    for (int i = 0; i < 600; ++i) {
        sim.run_for(100ms);
        REQUIRE(sim.leader(0).self);
        REQUIRE_FALSE((sim.running(clone) && is_granted_lease(sim, clone)));
    }
    CHECK(claims.hosts().empty());
}

TEST_CASE("View leader: a copy does not lead beside its original when their only peer dies") {
    Sim sim{GENERATE(from_range(seeds(3))), SmallCluster::options()};
    form(sim, 2);
    const HostId clone = sim.add();
    sim.config(clone).swim.name = sim.name(0);
    sim.set_seeds(clone, {1});
    if (GENERATE(false, true))
        sim.copy_disk(0, clone);
    sim.boot(clone);
    REQUIRE(sim.run_until([&] { return sim.node(clone).name_holder().has_value(); }, 10s));
    sim.kill(1);
    CHECK_FALSE(sim.run_until([&] { return sim.running(clone) && sim.leader(clone).self; }, 3min));
    CHECK(sim.leader(0).self);
}

TEST_CASE("View leader: a rebuilt host leads if its only peer dies before accepting it") {
    Sim sim{GENERATE(from_range(seeds(3))), SmallCluster::options()};
    const HostId rebuilt = GENERATE(0U, 1U);
    const HostId peer = 1 - rebuilt;
    Claims claims(sim);
    form(sim, 2);
    sim.kill(rebuilt);
    REQUIRE(sim.run_until([&] { return sim.all_see(rebuilt, Status::Failed); }, 1min));
    const HostId survivor = sim.add();
    sim.config(survivor).swim.name = sim.name(rebuilt);
    sim.set_seeds(survivor, {peer});
    sim.boot(survivor);
    sim.run_for(5s);
    REQUIRE(sim.node(survivor).name_holder());
    sim.kill(peer);
    claims.clear();
    sim.run_for(20s);
    CHECK(claims.hosts().empty());
    sim.run_for(30s);
    CHECK(claims.hosts() == Hosts{survivor});
}

TEST_CASE("View leader: the replacement of a dead leader leads once its name is free") {
    Sim sim{GENERATE(from_range(seeds(3))), SmallCluster::options()};
    Claims claims(sim);
    form(sim, 3);
    sim.kill(0);
    REQUIRE(sim.run_until([&] { return sim.all_see(0, Status::Failed); }, 1min));
    const HostId replacement = sim.add();
    sim.config(replacement).swim.name = sim.name(0);
    sim.set_seeds(replacement, {1});
    sim.boot(replacement);
    sim.run_for(3s);
    CHECK(claims.hosts().back() == 1);
    CHECK_FALSE(sim.leader(replacement).leader);
    sim.run_for(3min);
    CHECK(sim.leader(1).address == sim.endpoint(replacement));
    CHECK(claims.hosts().back() == replacement);
}

TEST_CASE("View leader: a leader that moves keeps its command, and makes the last claim") {
    Sim sim{GENERATE(from_range(seeds(3))), SmallCluster::options()};
    const std::size_t size = GENERATE(2U, 3U);
    const bool runs_command = GENERATE(false, true);
    CAPTURE(size, runs_command);
    Claims claims(sim);
    Changes changes(sim);
    form(sim, size);
    claims.clear();
    changes.make_for(GENERATE(0s, 10s));
    REQUIRE((!runs_command || is_granted_lease(sim, 0)));
    sim.move(0);
    sim.set_advertise(0, sim.endpoint(0));
    CHECK_FALSE(sim.leader(0).leader);
    CHECK(is_granted_lease(sim, 0) == runs_command);
    for (int i = 0; i < 60; ++i) {
        sim.run_for(500ms);
        REQUIRE((!runs_command || is_granted_lease(sim, 0)));
    }
    CHECK(sim.converged());
    CHECK(is_granted_lease(sim, 0));
    CHECK(std::ranges::count(claims.hosts(), 1) == 1);
    CHECK(claims.hosts().back() == 0);
}

TEST_CASE("View leader: a leader that is held out hands its role over until the hold ends") {
    Sim sim{GENERATE(from_range(seeds(3))), SmallCluster::options()};
    Claims claims(sim);
    form(sim, GENERATE(3U, 5U, 10U));
    sim.hold_out(0);
    CHECK(sim.leader(0).leader == sim.name(1));
    CHECK(claims.holders() == Hosts{1});
    CHECK(claims.hosts().back() == 1);  // so a shared record names the successor
    claims.clear();
    REQUIRE(sim.run_until([&] { return sim.all_see(0, Status::Alive); }, 10min));
    sim.run_for(5s);
    CHECK(claims.holders() == Hosts{0});
    CHECK(claims.hosts() == Hosts{0});
}

TEST_CASE("View leader: a hold ends the leader's running command") {
    Sim sim{GENERATE(from_range(seeds(3))), SmallCluster::options()};
    form(sim, 3);
    bool is_running = true;
    for (Duration at{}; at < 2min; at += 200ms)
        sim.after(at, [&] { is_running = is_running && is_granted_lease(sim, 0); });
    sim.run_for(5s);
    REQUIRE(is_running);
    sim.hold_out(0);
    CHECK_FALSE(is_running);
    CHECK(is_granted_lease(sim, 1));
}

TEST_CASE("View leader: a successor that restarts learns of the hold from the leader itself") {
    Sim sim{GENERATE(from_range(seeds(3))), SmallCluster::options()};
    Claims claims(sim);
    form(sim, 5);
    sim.hold_out(0);
    sim.stop_for_restart(1);
    for (HostId host = 2; host < 5; ++host)
        sim.block(1, host);
    sim.boot(1);
    sim.run_for(200ms);
    sim.heal();
    sim.run_for(5s);
    REQUIRE(sim.node(0).own_hold());
    CHECK(claims.holders() == Hosts{1});
    CHECK(claims.hosts().back() == 1);
}

TEST_CASE("View leader: a held-out leader keeps its role if its successor has forgotten why") {
    Sim sim{GENERATE(from_range(seeds(3))), SmallCluster::options()};
    Claims claims(sim);
    form(sim, 5);
    for (const bool is_first : {true, false}) {
        sim.cut_off(0);
        REQUIRE(sim.run_until([&] { return sim.all_see(0, Status::Failed); }, 1min));
        sim.heal();
        sim.run_for(5s);
        if (is_first) {
            sim.stop_for_restart(1);
            sim.boot(1);
            sim.run_for(2s);
        }
    }
    REQUIRE(sim.node(0).own_hold());
    REQUIRE(sim.sees(1, 0, Status::Alive));
    CHECK(claims.holders() == Hosts{0});
    CHECK(claims.hosts().back() == 0);
}

TEST_CASE("View leader: a leader that is held out leads again if the others die") {
    Sim sim{GENERATE(from_range(seeds(2))), SmallCluster::options()};
    Claims claims(sim);
    form(sim, 3);
    sim.hold_out(0);
    sim.kill(1);
    sim.kill(2);
    REQUIRE(sim.run_until([&] { return sim.node(0).stats().alive == 1; }, 35s));
    CHECK(claims.holders() == Hosts{0});
}

// How long the role was in a wrong state while the network was whole.
struct RoleFaults {
    Duration nowhere{};
    Duration twice{};
    Duration wrong_record{};  // the last claim was not that of a host with the role
};

// Cuts the leader off two to four times. Its successor may restart at any time.
RoleFaults flap_leader(std::uint64_t seed, bool restarts_successor) {
    Sim sim{seed, SmallCluster::options()};
    Random random(seed);
    Claims claims(sim);
    form(sim, std::array{3U, 4U, 5U, 5U, 8U}.at(seed % 5));
    bool is_whole = true;
    Duration end{};
    for (std::uint64_t cuts = 2 + random.below(3); cuts > 0; --cuts) {
        sim.after(end, [&] {
            sim.cut_off(0);
            is_whole = false;
        });
        end += 7s + random.below(8s);
        sim.after(end, [&] { sim.heal(); });
        sim.after(end + 3s, [&] { is_whole = true; });
        end += 4s + random.below(20s);
    }
    if (restarts_successor) {
        sim.after(random.below(end + 10s), [&] {
            sim.stop_for_restart(1);
            sim.boot(1);
        });
    }
    RoleFaults faults;
    constexpr Duration step = 250ms;
    for (Duration passed{}; passed < end + 100s; passed += step) {
        sim.run_for(step);
        const Hosts holders = claims.holders();
        if (!is_whole)
            continue;
        if (holders.empty())
            faults.nowhere += step;
        else if (holders.size() > 1)
            faults.twice += step;
        if (!holders.empty() && !std::ranges::contains(holders, claims.hosts().back()))
            faults.wrong_record += step;
    }
    CHECK(claims.holders() == Hosts{0});
    CHECK(claims.hosts().back() == 0);
    return faults;
}

TEST_CASE("View leader: one host has the role and the record while the leader's link flaps") {
    const bool restarts_successor = GENERATE(false, true);
    const std::vector<std::uint64_t> all = seeds(50);
    std::size_t runs_without_role = 0;
    for (const std::uint64_t seed : all) {
        CAPTURE(seed, restarts_successor);
        const RoleFaults faults = flap_leader(seed, restarts_successor);
        CHECK(faults.twice / 1ms <= 5000);
        CHECK(faults.wrong_record / 1ms <= 5000);
        runs_without_role += one_if(faults.nowhere > 5s);
    }
    // A restarted successor may lose the hold, while its last notice counts for another 30 s.
    CHECK(runs_without_role <= (restarts_successor ? 1 + all.size() / 50 : 0));
}

TEST_CASE("View leader: a follower that moves keeps naming its leader") {
    Sim sim{GENERATE(from_range(seeds(3))), SmallCluster::options()};
    Changes changes(sim);
    form(sim, GENERATE(2U, 3U));
    changes.make_for(GENERATE(0s, 10s));
    sim.move(1);
    sim.set_advertise(1, sim.endpoint(1));
    CHECK_FALSE(sim.run_until([&] { return sim.leader(1).leader != sim.name(0); }, 30s));
    CHECK(sim.converged());
}

TEST_CASE("View leader: an ordinary start leads at once, and claims the role once") {
    Sim sim{GENERATE(from_range(seeds(2))), SmallCluster::options()};
    Claims claims(sim);
    Changes changes(sim);
    form(sim, GENERATE(2U, 3U));
    changes.make_for(GENERATE(0s, 10s));
    sim.stop_for_restart(0);
    claims.clear();
    sim.boot(0);
    CHECK(sim.leader(0).self);
    CHECK(is_granted_lease(sim, 0));
    sim.run_for(1min);
    CHECK(claims.hosts() == Hosts{0});
}

TEST_CASE("View leader: a host that boots behind a late link keeps naming its leader") {
    Sim sim{GENERATE(from_range(seeds(2))), SmallCluster::options()};
    const std::string reason = GENERATE("name", "priority", "drain");
    const HostId leader = reason == "name" ? 0 : 1;
    const HostId booting = GENERATE(0U, 1U);
    const bool is_clean = GENERATE(false, true);
    CAPTURE(reason, booting, is_clean);
    for (HostId host = 0; host < 2 + sim.seed() % 2; ++host) {
        election::Config& config = sim.config(sim.add()).election->config;
        config.has_priority = reason == "priority";
        config.priority = host == leader ? 9 : 1;
        sim.config(host).cluster.rejoin_after_leave = true;
        sim.boot(host);
        if (host > 0)
            sim.join(host, {0});
    }
    if (reason == "drain")
        sim.drain(0, Duration::max());
    sim.run_for(30s);
    is_clean ? static_cast<void>(sim.leave(booting)) : sim.kill(booting);
    sim.run_for(20s);
    sim.network().block_host(booting, /*in=*/true, /*out=*/true);
    sim.boot(booting);
    // A leader that has left has handed its role over, and takes it back only once it has rejoined.
    const bool has_handed_over = is_clean && booting == leader;
    const auto is_ready = [&] { return has_view(sim.node(booting).start_phase()); };
    const auto is_wrong = [&] {
        const std::optional<Bytes> named = sim.leader(booting).leader;
        return has_handed_over && !is_ready() ? named.has_value() : named != sim.name(leader);
    };
    CHECK_FALSE(sim.run_until([&] { return is_wrong() || is_ready(); }, 4s));
    CHECK(is_granted_lease(sim, booting) == (booting == leader && !has_handed_over));
    sim.heal();
    REQUIRE(sim.run_until([&] { return is_wrong() || is_ready(); }, 5s));
    CHECK(sim.node(booting).stats().alive == sim.size());
    CHECK_FALSE(sim.run_until(is_wrong, 15s));
}

TEST_CASE("View leader: the first host to boot after a power cut leads when it stops looking") {
    Sim sim{GENERATE(from_range(seeds(2))), SmallCluster::options()};
    Claims claims(sim);
    form(sim, 2);
    sim.kill(0);
    sim.kill(1);
    claims.clear();
    sim.boot(1);
    sim.run_for(startup_period - 1ms);
    CHECK(sim.leader(1).leader == sim.name(0));
    sim.run_for(2ms);
    CHECK(has_view(sim.node(1).start_phase()));
    CHECK(is_granted_lease(sim, 1));
    CHECK(claims.hosts() == Hosts{1});
}

TEST_CASE(
    "View leader: after a shutdown of all hosts, a follower does not lead before it is ready") {
    Sim sim{GENERATE(from_range(seeds(2))), SmallCluster::options()};
    sim.start(2);
    sim.leave(0);
    REQUIRE(sim.run_until([&] { return sim.sees(1, 0, Status::Leaving); }, 10s));
    sim.stop_for_restart(1);
    sim.run_for(1min);
    sim.boot(1);
    REQUIRE(sim.run_until([&] { return sim.leader(1).self; }, startup_period + 1ms));
    CHECK(has_view(sim.node(1).start_phase()));
}

TEST_CASE("View leader: the last host to stop names its former leader until it has found it") {
    Sim sim{GENERATE(from_range(seeds(2))), SmallCluster::options()};
    Claims claims(sim);
    form(sim, 2);
    GENERATE(false, true) ? sim.kill(0) : static_cast<void>(sim.leave(0));
    sim.run_for(1min);
    GENERATE(false, true) ? sim.crash(1) : static_cast<void>(sim.leave(1));
    sim.run_for(1min);
    sim.boot(0);
    sim.run_for(1min);
    claims.clear();
    sim.cut_off(1);
    sim.boot(1);
    sim.after(4s, [&] { sim.heal(); });
    CHECK_FALSE(sim.run_until([&] { return sim.leader(1).leader != sim.name(0); }, 1min));
    CHECK(sim.converged());
    CHECK_FALSE(std::ranges::contains(claims.hosts(), 1U));
}

TEST_CASE("View leader: a host whose leader had left or failed is ready and leads at once") {
    Sim sim{GENERATE(from_range(seeds(2))), SmallCluster::options()};
    sim.start(2);
    GENERATE(false, true) ? sim.kill(0) : static_cast<void>(sim.leave(0));
    sim.run_for(1min);
    sim.restart(1);
    CHECK(has_view(sim.node(1).start_phase()));
    CHECK(is_granted_lease(sim, 1));
}

TEST_CASE("View leader: a restarted host drops its dead leader as soon as it has a view") {
    Sim sim{GENERATE(from_range(seeds(2))), SmallCluster::options()};
    form(sim, 3);
    sim.kill(0);
    sim.kill(1);
    sim.run_for(1min);
    sim.boot(1);
    REQUIRE(sim.run_until([&] { return has_view(sim.node(1).start_phase()); }, 1s));
    CHECK(sim.leader(1).self);
}

TEST_CASE("View leader: a host that boots among voters presumes no leader") {
    Sim sim{GENERATE(from_range(seeds(1))), SmallCluster::options()};
    const SmallCluster cluster(sim, 2);
    REQUIRE(sim.leader(0).self);
    sim.cut_off(1);
    sim.restart(1);
    CHECK_FALSE(sim.run_until([&] { return sim.leader(1).leader.has_value(); }, 15s));
}

TEST_CASE("View leader: a host without a network leads only after its wait for the address") {
    Sim sim{GENERATE(from_range(seeds(2))), SmallCluster::options()};
    const HostId host = GENERATE(0U, 1U);
    const bool keeps_address = GENERATE(false, true);
    CAPTURE(host, keeps_address);
    Claims claims(sim);
    form(sim, 2);
    sim.kill(0);
    sim.kill(1);
    claims.clear();
    sim.config(host).swim.awaits_address = true;
    sim.boot(host);
    sim.run_for(50s);
    CHECK(claims.hosts().empty());
    CHECK_FALSE(is_granted_lease(sim, host));
    if (!keeps_address)
        sim.move(host);
    sim.set_advertise(host, sim.endpoint(host));
    sim.run_for(swim::move_timeout + 1ms);
    CHECK(claims.hosts() == Hosts{host});
    CHECK(is_granted_lease(sim, host));
}

}  // namespace
}  // namespace muster::sim
