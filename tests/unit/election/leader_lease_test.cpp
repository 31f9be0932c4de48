#include "agent/core/election/leader_lease.h"

#include <catch2/catch.hpp>

namespace muster::election {

TEST_CASE("LeaderLease: only a response to a round that was sent counts") {
    const VoterId voter{7};
    const TimePoint sent = TimePoint() + std::chrono::hours(1);
    const Duration round_trip = std::chrono::milliseconds(40);
    LeaderLease lease(1, sent);
    const std::uint64_t round = lease.begin_round(sent, Record());
    lease.on_sent(voter, sent);

    AppendResponse response;
    response.seq = GENERATE(0U, 1U, 2U);
    response.ready = true;
    lease.on_response(sent + round_trip, voter, response);

    const bool counts = response.seq == round;
    CHECK(lease.peer(voter)->ready == counts);
    CHECK(lease.peer(voter)->round_trip == (counts ? round_trip : Duration()));
}

}  // namespace muster::election
