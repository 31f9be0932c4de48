// The rules for several failures must not remove healthy members sooner
// (docs/internals/detection.md, "Several failures").
#include <iostream>
#include <utility>

#include "swim/wire/codec.h"
#include "tests/sim/crashes/history.h"

namespace muster::sim {
namespace {

// A trial disturbs a cluster for 40 s, and counts the failures of members that kept running.
class Trial {
public:
    Trial(std::uint64_t seed, const History& history, HostId size)
        : sim_(seed, without_holds()),
          random_(seed),
          hosts_(shuffled_hosts(size, random_)),
          healthy_(hosts_) {
        history.play(sim_, size, random_);
    }

    void lose_third() { lose(0.33); }
    void lose_half() { lose(0.5); }
    void lose_at_one_host() {
        sim_.network().set_host_loss(blame_one(), 0.8, 0.8);
        sim_.run_for(length);
    }
    // These pauses are shorter than the minimum suspicion timeout, so no member may fail.
    void pause_briefly() { repeat({hosts_[0], hosts_[1]}, 4s, &Sim::pause, &Sim::resume); }
    void pause_long() { repeat(blame_half(), 12s, &Sim::pause, &Sim::resume); }
    void clog_one() { repeat({blame_one()}, 12s, &Sim::clog, &Sim::unclog); }
    void clog_half() { repeat(blame_half(), 12s, &Sim::clog, &Sim::unclog); }
    void congest() {
        sim_.network().bottleneck().set_limits({2'000 * hosts_.size(), 2s});
        sim_.run_for(length);
    }
    void fill_uplinks() {
        for (std::size_t i = 0; i <= sim_.seed() % 2; ++i) {
            const Duration delay = 500ms + random_.below(Duration(2s));
            for (const HostId to : hosts_) {
                sim_.network().link(hosts_[i], to) = {
                    .delay_min = delay, .delay_mean = delay + 300ms, .loss = 0.1};
            }
        }
        sim_.run_for(length);
    }

    std::size_t false_failures() const {
        std::size_t count = 0;
        for (const HostId host : healthy_)
            count += sim_.count(host, Status::Failed);
        return count;
    }

private:
    static constexpr Duration length = 40s;

    // A hold would hide a member's further failures.
    static Options without_holds() {
        Options options = lan();
        options.node.cluster.hold_out = false;
        return options;
    }
    HostId blame_one() {
        healthy_.pop_back();
        return hosts_[healthy_.size()];
    }
    Hosts blame_half() {
        Hosts blamed;
        while (blamed.size() < hosts_.size() / 2)
            blamed.push_back(blame_one());
        return blamed;
    }
    void lose(double share) {
        sim_.set_loss(share);
        sim_.run_for(length);
    }
    using Action = void (Sim::*)(HostId);
    void repeat(const Hosts& hosts, Duration longest, Action begin, Action end) {
        for (const TimePoint until = sim_.now() + length; sim_.now() < until;) {
            for (const HostId host : hosts)
                (sim_.*begin)(host);
            sim_.run_for(random_.below(longest));
            for (const HostId host : hosts)
                (sim_.*end)(host);
            sim_.run_for(50ms + random_.below(Duration(2s)));
        }
    }

    Sim sim_;
    Random random_;
    const Hosts hosts_;
    Hosts healthy_;
};

using Disturbance = void (Trial::*)();

std::size_t count_false_failures(Disturbance disturb, const History& history, HostId size,
                                 unsigned runs) {
    std::size_t count = 0;
    for (const std::uint64_t seed : seeds(runs)) {
        Trial trial(seed, history, size);
        (trial.*disturb)();
        count += trial.false_failures();
    }
    return count;
}

TEST_CASE("Accuracy: members that pause or stall together make no healthy member fail") {
    const HostId size = GENERATE(4U, 6U);
    for (const Disturbance disturb : {&Trial::pause_briefly, &Trial::pause_long, &Trial::clog_half})
        CHECK(count_false_failures(disturb, one_left, size, 5) == 0);
}

TEST_CASE("Accuracy: a member that is cut off from three others waits, whatever came before") {
    const History history = GENERATE(quiet_history, one_left, one_failed);
    Sim sim{GENERATE(from_range(seeds(3)))};
    Random random(sim.seed());
    history.play(sim, 4, random);
    sim.cut_off(0);
    sim.run_for(20s);
    for (HostId host = 1; host < 4; ++host)
        CHECK(sim.count(host, Status::Failed) == 0);
}

// In this cluster of four, n2 and n3 have crashed. n0 receives no gossip, so it has only its own
// reports and those that the test gives it.
struct HalfDown {
    explicit HalfDown(std::uint64_t seed) : sim(seed) {
        sim.start(4);
        sim.kill(2);
        sim.kill(3);
        sim.block(0, 1, Traffic::Streams);
        sim.block(1, 0, Traffic::Streams);
        sim.filter([this](const SentDatagram& sent) {
            const std::uint64_t begun = sim.node(0).stats().probes.begun;
            if (std::exchange(probes, begun) != begun)
                probed_at = sim.now();
            if (sent.to == HostId{1})
                answer(sent.packet);
            return true;
        });
    }

    // Acks in n1's place, without its gossip.
    void answer(BytesView packet) {
        carries<swim::Ping>(packet, [this](const swim::Ping& ping) {
            const std::uint64_t count = sim.node(0).stats().sweeps;
            if (!is_lossy || sim.now() == probed_at || std::exchange(sweeps, count) == count)
                deliver(swim::Ack{ping.sequence, {}});
            return true;
        });
    }
    template <class Message>
    void deliver(const Message& message) {
        Bytes packet;
        swim::encode(message, packet);
        sim.after(1ms, [this, packet] { sim.inject(0, sim.endpoint(1), packet); });
    }
    void report(HostId accused, HostId by) {
        deliver(swim::Suspect{sim.sees(0, accused).incarnation, sim.name(accused), sim.name(by)});
    }
    bool fails_within(Duration time) {
        return sim.run_until([this] { return sim.sees(0, 3, Status::Failed); }, time);
    }

    Sim sim;
    // One ping of each sweep is lost. A lost probe would make n1 a suspect, and hide the rule.
    bool is_lossy = false;
    std::uint64_t probes = 0;
    TimePoint probed_at;
    std::uint64_t sweeps = 0;
};

TEST_CASE("Accuracy: two survivors of four decide early only if both agree on a clean link") {
    HalfDown cluster(GENERATE(from_range(seeds(5))));
    cluster.report(2, 0);
    cluster.report(3, 0);
    SECTION("both agree") {
        cluster.report(3, 1);
        CHECK_FALSE(cluster.fails_within(4s));
        CHECK(cluster.fails_within(1s));
    }
    SECTION("the link loses packets") {
        cluster.is_lossy = true;
        cluster.report(3, 1);
        CHECK_FALSE(cluster.fails_within(8s));
    }
    SECTION("the other does not confirm") {
        CHECK_FALSE(cluster.fails_within(20s));
    }
    SECTION("the other is suspected too") {
        cluster.report(1, 0);
        CHECK_FALSE(cluster.fails_within(20s));
    }
}

// Prints the false failures among 3 to 10 live members.
TEST_CASE("Accuracy: figures", "[.figures]") {
    const std::pair<const char*, Disturbance> disturbances[] = {
        {"33% loss", &Trial::lose_third},
        {"50% loss", &Trial::lose_half},
        {"80% loss at one host", &Trial::lose_at_one_host},
        {"short pauses", &Trial::pause_briefly},
        {"long pauses", &Trial::pause_long},
        {"one host stalls", &Trial::clog_one},
        {"half stall", &Trial::clog_half},
        {"congestion", &Trial::congest},
        {"busy uplinks", &Trial::fill_uplinks}};
    for (const auto& [name, disturb] : disturbances) {
        for (const History& history : {quiet_history, one_left, one_failed}) {
            std::cout << name << ", " << history.name << ':';
            for (HostId size = 3; size <= 10; ++size) {
                std::cout << ' '
                          << count_false_failures(disturb, history, size, size <= 4 ? 100 : 20);
            }
            std::cout << '\n';
        }
    }
}

}  // namespace
}  // namespace muster::sim
