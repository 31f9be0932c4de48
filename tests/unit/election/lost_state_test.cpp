// Failed writes, and disks that go back in time (docs/internals/election.md, F28 to F30).
#include "tests/unit/election/test_cluster.h"

namespace muster::election::test {
namespace {

AppendResponse response_with(std::uint64_t seq, Key key) {
    AppendResponse response;
    response.seq = seq;
    response.key = key;
    return response;
}

TEST_CASE("LeaderLease: a lower key is a loss only in the response to a later Append (F29)") {
    const Record record = bootstrap_record(ClusterId{1}, 3, standard_timing);
    const VoterId peer{7};
    const TimePoint now{1h};
    LeaderLease lease(1, now);
    const auto send = [&] {
        const std::uint64_t seq = lease.begin_round(now, record);
        lease.on_sent(peer, now);
        return seq;
    };
    const std::uint64_t first = send();
    const std::uint64_t second = send();
    CHECK_FALSE(lease.on_response(now, peer, response_with(first, {1, 5})));
    // The voter sent this one earlier, while it was writing.
    CHECK_FALSE(lease.on_response(now, peer, response_with(second, {1, 4})));
    CHECK(lease.peer(peer)->key == Key{1, 5});

    CHECK(lease.on_response(now, peer, response_with(send(), {1, 4})));
    CHECK_FALSE(lease.on_response(now, peer, response_with(first, {1, 5})));  // a delayed copy
    CHECK(lease.peer(peer)->key == Key{1, 4});
    CHECK_FALSE(lease.on_response(now, peer, response_with(send(), {1, 4})));
}

TEST_CASE("Election: a voter that went back to before its first record gets the record again") {
    TestCluster fixture;
    fixture.bootstrap({"A", "B", "C"});
    fixture.run({"A"}, 2s);
    HardState blank = fixture.on_disk("B");
    blank.record.reset();
    fixture.put("B", blank);
    fixture.start("B");
    fixture.run({"A"}, 2s);
    CHECK(fixture.on_disk("B").key() == fixture.on_disk("A").key());
}

TEST_CASE("Election: a failed write is repeated unchanged, and the voter is silent until then") {
    TestCluster fixture;
    fixture.bootstrap({"A"});
    fixture.host("A").slow_disk = true;
    fixture.run({"A"}, 1s);
    const Write failed = fixture.host("A").write.value();
    for (int attempt = 0; attempt < 10; ++attempt) {
        fixture.end_write("A", /*works=*/false);
        fixture.run({"A"}, 5s);
        CHECK_FALSE(fixture.leads("A"));
        CHECK(fixture.host("A").write.value().slot == failed.slot);
    }
    CHECK(fixture.host("A").notices.size() == 1);
    fixture.host("A").slow_disk = false;
    fixture.end_write("A");
    fixture.run({"A"}, 3s);
    CHECK(fixture.leads("A"));
}

TEST_CASE("Bootstrap: a voter that was not restored refuses the recovery of restored voters") {
    TestCluster fixture;
    fixture.bootstrap({"A", "B"});
    const HardState voter = fixture.on_disk("B");
    BootstrapPrepare request{ClusterId{5}, /*recover=*/true, *voter.record, /*restored=*/true};
    request.plan.voters[1].id = VoterId{9};
    const Config& config = fixture.host("B").config;
    CHECK_FALSE(Bootstrap::respond(config, voter, request, /*isolated=*/true).prepared);
    const HardState restored = restored_state(voter, VoterId{8}, 0);
    CHECK(Bootstrap::respond(config, restored, request, /*isolated=*/true).prepared);
}

}  // namespace
}  // namespace muster::election::test
