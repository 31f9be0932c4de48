// Election storms: safety under random faults, and liveness afterwards.
// The numbered invariants are in docs/internals/election.md.
#include <catch2/catch.hpp>

#include "tests/sim/election/storm.h"

namespace muster::election::sim {
namespace {

using Broken = std::vector<std::string>;

TEST_CASE("Election storm: I1 to I5 and I7 hold, and a leader is elected in time (I9)") {
    std::uint64_t tenures = 0;
    for (const std::uint64_t seed : seeds(15)) {
        INFO(replay(seed, "*a leader is elected in time*"));
        Storm storm(random_options(seed));
        storm.run();
        CHECK_THAT(storm.invariants().broken(), Catch::Equals(Broken{}));
        storm.stop_faults();
        CHECK(storm.leader_in_time());
        CHECK_THAT(storm.invariants().broken(), Catch::Equals(Broken{}));
        tenures += storm.invariants().tenures();
    }
    CHECK(tenures > 0);
}

TEST_CASE("Election storm: I1 to I5 and I7 hold while voters are changed and wiped") {
    std::uint64_t tenures = 0;
    std::uint64_t changes = 0;
    std::size_t keys = 0;
    for (const std::uint64_t seed : seeds(15)) {
        INFO(replay(seed, "Election storm: I1 to I5 and I7 hold while*"));
        Storm storm(voter_change_options(seed));
        storm.run();
        CHECK_THAT(storm.invariants().broken(), Catch::Equals(Broken{}));
        storm.stop_faults();
        CHECK(storm.leader_in_time());
        CHECK_THAT(storm.invariants().broken(), Catch::Equals(Broken{}));
        CHECK(storm.most_runs_of_one_key() <= 1);
        tenures += storm.invariants().tenures();
        changes += storm.changes_done();
        keys += storm.keys_run();
    }
    CHECK(tenures > 0);
    CHECK(changes > 0);
    CHECK(keys > 0);
    WARN(tenures << " tenures, " << changes << " changes");
}

TEST_CASE("Election storm: drift beyond the bound can only make leases overlap") {
    for (const std::uint64_t seed : seeds(10)) {
        INFO(replay(seed, "Election storm: drift beyond the bound*"));
        StormOptions beyond = random_options(seed);
        beyond.beyond_drift = true;
        Storm storm(beyond);
        storm.invariants().allow_overlap();
        storm.run();
        CHECK_THAT(storm.invariants().broken(), Catch::Equals(Broken{}));
    }
}

}  // namespace
}  // namespace muster::election::sim
