// A few lock storms. `storms --locks` runs many more, and checks what they contained.
#include "tests/sim/locks/storm.h"

#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

TEST_CASE("Lock storm: the invariants hold under random faults, and locks are granted afterwards") {
    for (const std::uint64_t seed : seeds(20)) {
        INFO("to replay: MUSTER_SIM_SEED=" << seed << ", or storms --locks --seeds " << seed
                                           << " --text storm.txt");
        const std::vector<std::string> broken = run_lock_storm(seed).broken;
        CAPTURE(broken);
        CHECK(broken.empty());
    }
}

TEST_CASE("Lock storm: a seed repeats exactly") {
    CHECK(run_lock_storm(3).hash == run_lock_storm(3).hash);
}

}  // namespace
}  // namespace muster::sim
