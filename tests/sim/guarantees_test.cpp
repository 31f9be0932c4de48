// The cluster's guarantees hold in normal runs, and each deliberate violation is detected.
#include "tests/sim/guarantees.h"

#include "agent/sim/bounds.h"
#include "agent/sim/invariants.h"
#include "swim/wire/codec.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

using Sentences = std::vector<std::string>;

bool mentions(const Sentences& sentences, const std::string& words) {
    return !sentences.empty() && sentences.front().contains(words);
}

TEST_CASE("Guarantees: a normal cluster meets them through a crash and a partition") {
    for (const std::uint64_t seed : seeds(4)) {
        Sim sim{seed};
        Guarantees promises(sim, lan().node.swim);
        sim.start(6);
        promises.expect_accuracy();
        sim.set_loss(0.05);
        sim.kill(5);
        sim.run_for(2min);
        promises.stop_expecting_accuracy();
        sim.set_loss(0);
        sim.partition({0, 1}, {2, 3, 4});
        sim.run_for(1min);
        sim.heal();
        promises.expect_agreement(convergence_bound(lan().node.swim, {}, sim.size(), 1min));
        sim.run_for(10min);
        CHECK(promises.broken().empty());
        CHECK(promises.agreed_after().has_value());
    }
}

TEST_CASE("Guarantees: disabled probes violate completeness, once for each pair of members") {
    Sim sim{1};
    Guarantees promises(sim, lan().node.swim);
    for (int i = 0; i < 3; ++i)
        sim.config(sim.add()).swim.probe_interval = 0s;
    for (HostId host = 0; host < 3; ++host) {
        sim.boot(host);
        if (host != 0)
            sim.join(host, {0});
    }
    sim.run_for(5s);
    sim.kill(2);
    const Duration bound = completeness_bound(lan().node.swim, 3);
    sim.run_for(bound - 2s);
    CHECK(promises.broken().empty());
    sim.run_for(40s);
    CHECK(promises.broken().size() == 2);
    CHECK(mentions(promises.broken(), "holds n2 for alive still"));
}

TEST_CASE("Guarantees: an undeclared isolation violates accuracy unless the host is exempt") {
    const bool excused = GENERATE(false, true);
    Sim sim{1};
    Guarantees promises(sim, lan().node.swim);
    sim.start(4);
    promises.expect_accuracy();
    if (excused)
        for (HostId host = 0; host < sim.size(); ++host)
            promises.exempt(host);  // its probes are lost, so it suspects every member
    sim.filter([](const SentDatagram& passage) { return passage.from == 1; });
    sim.block(1, 0, Traffic::Streams);
    sim.block(1, 2, Traffic::Streams);
    sim.block(1, 3, Traffic::Streams);
    sim.run_for(60s);
    CHECK(sim.count(1, Status::Failed) > 0);
    CHECK(promises.broken().empty() == excused);
    if (!excused)
        CHECK(mentions(promises.broken(), "reports n1 failed, which runs"));
}

TEST_CASE("Guarantees: a permanent partition violates convergence only after the bound") {
    Sim sim{1};
    Guarantees promises(sim, lan().node.swim);
    sim.start(4);
    sim.partition({0, 1}, {2, 3});
    sim.run_for(60s);
    promises.expect_agreement(90s);
    sim.run_for(88s);
    CHECK(promises.broken().empty());
    sim.run_for(5s);
    CHECK(promises.broken().size() == 1);
    CHECK(mentions(promises.broken(), "do not agree after"));
    CHECK_FALSE(promises.agreed_after().has_value());
}

TEST_CASE("Guarantees: a violation that needs a full scan is found in a large cluster too") {
    Options options = lan();
    options.keep_events = false;
    Sim sim{1, options};
    Invariants invariants(sim);
    for (int i = 0; i < 70; ++i)
        sim.boot(sim.add());
    for (HostId host = 1; host < sim.size(); ++host)
        sim.join(host, {0});
    sim.run_for(20s);
    CHECK(invariants.broken().empty());
    // An injected datagram announces a member that does not exist.
    Bytes packet;
    swim::encode(swim::Alive{.incarnation = 1,
                             .node = "ghost",
                             .ip = sim.endpoint(1).ip(),
                             .port = 7946,
                             .meta = {},
                             .vsn = BytesView("\1\5\2\2\5\5", 6)},
                 packet);
    sim.inject(0, sim.endpoint(1), packet);
    sim.run_for(20s);
    CHECK(mentions(invariants.broken(), "it reports more members than there are names"));
}

}  // namespace
}  // namespace muster::sim
