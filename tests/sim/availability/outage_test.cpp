// Network outages in small clusters with default settings (docs/internals/detection.md).
#include "tests/sim/availability/checker.h"
#include "tests/sim/availability/removals.h"
#include "tests/sim/availability/small_cluster.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

using Fault = SmallCluster::Fault;

TEST_CASE("AvailabilityChecker: reports a member that stays excluded after a repair") {
    Options options = SmallCluster::options();
    options.node.cluster.retry_first = 1h;
    options.node.cluster.seed_retry_max = 1h;
    Sim sim{1, options};
    SmallCluster cluster(sim, 2);
    AvailabilityChecker checker(sim);
    cluster.fail_switch(Fault::Firewall);
    sim.run_for(2min);
    CHECK(checker.violation().empty());
    cluster.repair();
    sim.run_for(6s);
    CHECK_THAT(checker.violation(), Catch::Contains("is not listed as alive"));
}

TEST_CASE("outages: a host is back within 5 s of its cable, and no bystander fails") {
    Sim sim{GENERATE(from_range(seeds(2))), SmallCluster::options()};
    const std::size_t size = GENERATE(2U, 3U, 5U, 8U);
    const Duration outage = GENERATE(6s, 26s, 50s, 540s);
    CAPTURE(size, outage / 1s);
    SmallCluster cluster(sim, size);
    cluster.partition({0}, Fault::LinkDown);
    sim.run_for(outage);
    cluster.repair();
    sim.run_for(5s);
    CHECK(cluster.is_whole());
    sim.run_for(1min);
    for (HostId observer = 1; observer < size; ++observer)
        for (HostId subject = 1; subject < size; ++subject)
            CHECK(removals(sim, observer, subject) == 0);
}

TEST_CASE("outages: repeated failures of the network hold no member out") {
    Sim sim{GENERATE(from_range(seeds(2))), SmallCluster::options()};
    const auto [size, whole_switch] = GENERATE(
        table<std::size_t, bool>({{2, true}, {3, true}, {8, true}, {4, false}, {8, false}}));
    CAPTURE(size, whole_switch);
    SmallCluster cluster(sim, size);
    AvailabilityChecker checker(sim);
    for (int i = 0; i < 4; ++i) {
        whole_switch ? cluster.fail_switch(Fault::LinkDown)
                     : cluster.partition({0, 1}, Fault::LinkDown);
        sim.run_for(30s);
        cluster.repair();
        sim.run_for(20s);
    }
    CHECK(sim.count(Status::Failed) > 0);
    CHECK_THAT(checker.violation(), Catch::Equals(""));
}

TEST_CASE("outages: queued suspicions fail no member when a switch returns") {
    Sim sim{GENERATE(from_range(seeds(5))), SmallCluster::options()};
    SmallCluster cluster(sim, 8);
    cluster.fail_switch(Fault::LinkDown);
    sim.run_for(GENERATE(13s, 17s, 21s));  // an unconfirmed suspicion lasts 24 s
    cluster.repair();
    sim.run_for(30s);
    CHECK(sim.count(Status::Failed) == 0);
}

}  // namespace
}  // namespace muster::sim
