// Encrypted clusters: admission, key rotation under load, and replayed packets.
#include <algorithm>
#include <map>

#include "tests/sim/sim.h"
#include "tests/support/keys.h"

namespace muster::sim {
namespace {

using muster::test::ring_of;
using swim::RejectReason;

Options keyed(std::string_view fills) {
    Options options = lan();
    options.keyring = ring_of(fills);
    return options;
}

std::uint64_t faults(const Sim& sim, HostId host, RejectReason fault) {
    return sim.node(host).stats().rejected[static_cast<std::size_t>(fault)];
}

std::uint64_t undeciphered(const Sim& sim) {
    std::uint64_t all = 0;
    for (HostId host = 0; host < sim.size(); ++host)
        all += sim.host(host).decrypt_failures;
    return all;
}

// Makes a change that must reach every member.
void make_update(Sim& sim, HostId host) {
    static unsigned said = 0;
    REQUIRE(sim.set_tags(host, {{"said", std::to_string(++said)}}));
}

// Applies `change` to one host at a time, as an operator would, while each sends updates.
template <class Change>
void host_by_host(Sim& sim, Change change) {
    for (HostId host = 0; host < sim.size(); ++host) {
        change(host);
        make_update(sim, host);
        make_update(sim, static_cast<HostId>((host + 1) % sim.size()));
        sim.run_for(2s);
    }
    sim.settle(repair);
}

TEST_CASE("Encryption: a cluster with a key converges and sends no plaintext") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed, keyed("a")};
    std::size_t in_clear = 0;
    std::size_t datagrams = 0;
    sim.tap([&](const SentDatagram& passage) {
        ++datagrams;
        in_clear +=
            one_if(passage.datagram.contains(passage.packet) || passage.datagram.contains("n0") ||
                   passage.datagram.contains("secret-tag"));
    });
    sim.start(5);
    REQUIRE(sim.set_tags(1, {{"secret-tag", "secret-tag"}}));
    sim.settle(repair);
    sim.kill(4);
    CHECK(sim.run_until([&] { return sim.all_see(4, Status::Failed); }, 60s));
    CHECK(datagrams > 100);
    // Two bytes can occur in ciphertext by chance, but a long string cannot.
    CHECK(in_clear < datagrams / 20);
    CHECK(undeciphered(sim) == 0);
}

TEST_CASE("Encryption: an agent with no key or a wrong key is isolated") {
    const auto seed = GENERATE(from_range(seeds(3)));
    const std::string ring = GENERATE(as<std::string>(), "", "x");
    CAPTURE(ring);
    Sim sim{seed, keyed("ab")};
    sim.start(4);
    const HostId stranger = sim.add();
    sim.set_keys(stranger, ring_of(ring));
    sim.boot(stranger);
    const RequestId in = sim.join(stranger, {0, 1});
    const RequestId out = sim.join(2, {stranger});
    sim.run_for(2min);
    for (const RequestId request : {in, out}) {
        REQUIRE(sim.outcome(request) != nullptr);
        CHECK(sim.outcome(request)->succeeded == 0);
        CHECK_FALSE(sim.outcome(request)->error.empty());
    }
    CHECK(sim.node(stranger).member_count() == 1);
    for (HostId host = 0; host < stranger; ++host) {
        CHECK(sim.node(host).member_count() == 4);
        CHECK(sim.sees(host, stranger, Status::None));
    }
    CHECK(faults(sim, 0, RejectReason::Decrypt) == 1);
    CHECK(faults(sim, stranger, RejectReason::Decrypt) == 1);
    CHECK(sim.count(Status::Failed) == 0);
}

TEST_CASE("Encryption: rotating keys host by host loses no messages") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed, keyed("a")};
    sim.start(5);
    for (const char* ring : {"ab", "ba", "b"}) {
        CAPTURE(ring);
        host_by_host(sim, [&](HostId host) { sim.set_keys(host, ring_of(ring)); });
    }
    sim.run_for(1min);
    CHECK(sim.count(Status::Failed) == 0);
    for (HostId host = 0; host < sim.size(); ++host)
        CHECK(sim.count(host, MemberEvent::Kind::Suspect) == 0);
    CHECK(undeciphered(sim) == 0);
}

// Records the user events and key reports of all hosts.
struct EventLog {
    explicit EventLog(Sim& sim) {
        sim.watch([this](HostId host, const Effects& effects) {
            for (const cluster::IncomingEvent& event : effects.user_events)
                ++heard[{host, event.payload}];
            reports.append_range(effects.key_reports);
        });
    }

    std::map<std::pair<HostId, Bytes>, std::size_t> heard;
    std::vector<cluster::KeyReport> reports;
};

TEST_CASE("Encryption: rotating keys from one member loses no user events") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed, keyed("a")};
    EventLog event_log(sim);
    sim.start(5);
    const Bytes next(16, 'b');
    std::size_t told = 0;
    struct Step {
        cluster::KeyAction action;
        Bytes key;
        const char* after;
    };
    for (const Step& step :
         {Step{cluster::KeyAction::Install, next, "ab"}, Step{cluster::KeyAction::Use, next, "ba"},
          Step{cluster::KeyAction::Remove, Bytes(16, 'a'), "b"}}) {
        CAPTURE(step.after);
        const std::size_t reports = event_log.reports.size();
        REQUIRE(sim.change_keys(2, step.action, step.key));
        // Send events before, during and after the command.
        for (int i = 0; i < 20; ++i) {
            REQUIRE(sim.user_event(static_cast<HostId>(told % sim.size()), "deploy",
                                   std::to_string(told)));
            ++told;
            sim.run_for(50ms);
        }
        REQUIRE(sim.run_until([&] { return event_log.reports.size() > reports; }, 1min));
        CHECK_THAT(event_log.reports.back().error, Catch::Equals(""));
        CHECK(event_log.reports.back().responses == sim.size());
        for (HostId host = 0; host < sim.size(); ++host)
            CHECK(muster::test::order(sim.host(host).keys) == step.after);
    }
    sim.run_for(2min);
    for (HostId host = 0; host < sim.size(); ++host) {
        for (std::size_t i = 0; i < told; ++i) {
            CAPTURE(host, i);
            CHECK(event_log.heard[{host, std::to_string(i)}] == 1);
        }
    }
    CHECK(sim.count(Status::Failed) == 0);
    CHECK(undeciphered(sim) == 0);
}

TEST_CASE("Encryption: a member that missed a rotation fails, and its packets are counted") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed, keyed("ab")};
    sim.start(4);
    for (HostId host = 0; host < 3; ++host)
        sim.set_keys(host, ring_of("b"));
    CHECK(sim.run_until([&] { return sim.all_see(3, Status::Failed); }, 2min));
    for (HostId host = 0; host < 3; ++host) {
        CHECK(sim.host(host).decrypt_failures > 0);
        CHECK(faults(sim, host, RejectReason::Decrypt) >= sim.host(host).decrypt_failures);
    }
    // It can still decrypt the others' packets, because it has their key.
    CHECK(sim.host(3).decrypt_failures == 0);

    // It rejoins by itself once that key is its primary.
    sim.set_keys(3, ring_of("b"));
    sim.settle(repair);
}

TEST_CASE("Encryption: enabling it in stages causes no outage") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(5);
    bool encrypted = true;
    sim.tap([&](const SentDatagram& passage) {
        encrypted =
            encrypted && passage.datagram.size() == passage.packet.size() + swim::seal_overhead;
    });
    host_by_host(sim, [&](HostId host) {
        sim.set_verify(host, {.incoming = false, .outgoing = false});
        sim.set_keys(host, ring_of("a"));
    });
    host_by_host(sim,
                 [&](HostId host) { sim.set_verify(host, {.incoming = false, .outgoing = true}); });
    CHECK_FALSE(encrypted);
    encrypted = true;
    host_by_host(sim, [&](HostId host) { sim.set_verify(host, {}); });
    sim.run_for(1min);
    CHECK(encrypted);
    CHECK(undeciphered(sim) == 0);
    CHECK(sim.count(Status::Failed) == 0);
    for (HostId host = 0; host < sim.size(); ++host)
        CHECK(sim.count(host, MemberEvent::Kind::Suspect) == 0);
}

TEST_CASE("Encryption: enabling it in one step causes an outage") {
    Sim sim{1};
    sim.start(5);
    sim.set_keys(0, ring_of("a"));
    CHECK(sim.run_until([&] { return sim.all_see(0, Status::Failed); }, 2min));
    CHECK(undeciphered(sim) > 0);
}

// Records all datagrams for replay.
class Recording {
public:
    explicit Recording(Sim& sim) : sim_(sim) {
        sim.tap([this](const SentDatagram& passage) {
            if (recording_ && passage.to)
                all_.push_back({*passage.to, sim_.endpoint(passage.from), Bytes(passage.datagram)});
        });
    }

    // Stops recording, and replays each datagram to its recipient in order.
    void play() {
        recording_ = false;
        REQUIRE(all_.size() > 200);
        for (std::size_t i = 0; i < all_.size(); ++i) {
            play(all_[i]);
            if (i % 20 == 0)
                sim_.run_for(50ms);
        }
    }
    void play_one() { play(all_.front()); }

private:
    struct Recorded {
        HostId to = 0;
        Endpoint source;
        Bytes datagram;
    };

    void play(const Recorded& one) {
        if (sim_.running(one.to))
            sim_.arrive(one.to, one.source, one.datagram);
    }

    Sim& sim_;
    bool recording_ = true;
    std::vector<Recorded> all_;
};

TEST_CASE("Encryption: replayed packets have no effect") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed, keyed("a")};
    Recording recording(sim);
    // A history with joins, tags, a death and a return.
    sim.start(5);
    make_update(sim, 1);
    sim.settle(repair);
    sim.kill(2);
    CHECK(sim.run_until([&] { return sim.all_see(2, Status::Failed); }, 60s));
    sim.boot(2);
    sim.join(2, {0});
    sim.settle(repair);
    make_update(sim, 1);
    make_update(sim, 3);
    sim.settle(repair);
    sim.run_for(10s);

    std::vector<std::size_t> told;
    std::vector<std::uint32_t> incarnations;
    for (HostId host = 0; host < sim.size(); ++host) {
        told.push_back(sim.events(host).size());
        incarnations.push_back(sim.node(host).incarnation());
    }
    recording.play();
    sim.run_for(1min);
    for (HostId host = 0; host < sim.size(); ++host) {
        CAPTURE(host);
        for (std::size_t i = told[host]; i < sim.events(host).size(); ++i) {
            const MemberEvent& event = sim.events(host)[i].event;
            UNSCOPED_INFO("reported " << to_string(event.kind) << " of " << event.name << " at "
                                      << event.incarnation << ", " << to_string(event.cause.kind));
        }
        CHECK(sim.events(host).size() == told[host]);
        CHECK(sim.node(host).incarnation() == incarnations[host]);
    }
    CHECK(sim.converged());
    // The packets were decrypted, and ignored as stale.
    CHECK(undeciphered(sim) == 0);

    // Once their key is removed, they fail to decrypt.
    for (const char* ring : {"ab", "ba", "b"})
        for (HostId host = 0; host < sim.size(); ++host)
            sim.set_keys(host, ring_of(ring));
    recording.play_one();
    CHECK(undeciphered(sim) == 1);
}

// This is a limit of the protocol. A reaped member's incarnation is unknown, so its first alive
// message looks like a restart.
TEST_CASE("Encryption: a replay can revive a reaped member, but only briefly") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed, keyed("a")};
    Recording recording(sim);
    sim.start(5);
    make_update(sim, 4);
    sim.settle(repair);
    sim.leave(4);
    sim.run_for(3min);
    recording.play();
    sim.run_for(2min);
    CHECK(sim.converged());
    for (HostId host = 0; host < 4; ++host)
        CHECK_FALSE(sim.sees(host, 4, Status::Alive));
}

}  // namespace
}  // namespace muster::sim
