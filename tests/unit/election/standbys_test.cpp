// Reporting of commands that have a standby but do not run on the leader.
#include "agent/core/election/standbys.h"

#include "tests/unit/election/test_cluster.h"

using namespace muster;
using namespace muster::election;
using namespace muster::election::test;

namespace {

using Stranded = std::vector<StrandedStandby>;

// A leads and runs "db". A client of B waits for "web".
struct TwoCommands {
    TwoCommands() {
        fixture.bootstrap({"A", "B", "C"});
        fixture.run({"A"}, 3s);
        REQUIRE(fixture.leads("A"));
    }
    void run(Duration span) {
        for (Duration passed{}; passed < span; passed += 100ms) {
            fixture.apply_input("A", [&](Election& election, TimePoint now, Output& out) {
                REQUIRE(election.hold(now, 1, "db", out));
                if (web_runs)
                    REQUIRE(election.hold(now, 2, "web", out));
                else
                    election.released(now, 2, out);
            });
            fixture.apply_input("B", [&](Election& election, TimePoint now, Output&) {
                election.set_wants_to_lead(web_waits);
                if (web_waits)
                    election.add_standby(now, "web");
            });
            fixture.run({"A"}, 100ms);
        }
    }
    Stranded stranded_on(const std::string& name) {
        return fixture.at(name).leader(fixture.local(name)).stranded;
    }

    TestCluster fixture;
    bool web_runs = true;
    bool web_waits = true;
};

}  // namespace

TEST_CASE("Standbys: a command that stops on a busy leader is reported until that is resolved") {
    TwoCommands cluster;
    cluster.run(10s);
    CHECK(cluster.stranded_on("A").empty());
    CHECK(cluster.stranded_on("B").empty());

    cluster.web_runs = false;
    cluster.run(Standbys::stranded_after - 1s);
    CHECK(cluster.stranded_on("B").empty());
    cluster.run(2s);
    CHECK(cluster.stranded_on("A") == Stranded{{"web", "B"}});
    CHECK(cluster.stranded_on("B") == Stranded{{"web", "B"}});

    SECTION("the command starts again") {
        cluster.web_runs = true;
        cluster.run(300ms);
    }
    SECTION("the standby stops waiting") {
        cluster.web_waits = false;
        cluster.run(2 * Standbys::expiry + 1s);
    }
    CHECK(cluster.stranded_on("A").empty());
    CHECK(cluster.stranded_on("B").empty());
}

TEST_CASE("Standbys: nothing is reported without recent lists from the current leader") {
    Standbys standbys;
    TimePoint now = TimePoint{} + 1h;
    const auto wait = [&](Duration span, std::optional<Term> listed_by) {
        for (const TimePoint end = now + span; now < end; now += 500ms) {
            standbys.on_waiting(now, "web");
            if (listed_by)
                standbys.on_held(now, *listed_by, {});
        }
    };
    wait(10s, std::nullopt);  // an older leader sends no lists
    CHECK(standbys.stranded(now, 7).empty());
    wait(10s, 7);
    CHECK(standbys.stranded(now, 7) == std::vector<Bytes>{"web"});
    CHECK(standbys.stranded(now, 8).empty());
    wait(1s, 8);  // a new leader gets time to start the command
    CHECK(standbys.stranded(now, 8).empty());
    wait(10s, 8);
    wait(3s, std::nullopt);
    CHECK(standbys.stranded(now, 8).empty());
}

TEST_CASE("Standbys: the longest lists fit in a message") {
    Standbys standbys;
    TimePoint now = TimePoint{} + 1h;
    for (int second = 0; second < 10; ++second, now += 1s) {
        for (char letter = 'a'; letter <= 'z'; ++letter)
            standbys.on_waiting(now, Bytes(255, letter));
        standbys.on_held(now, 7, {});
    }
    AppendResponse response{.key = {4, 9}, .stranded = standbys.report(now, 7)};
    REQUIRE(response.stranded.value().size() == Standbys::max_reported);
    const Result<Message> decoded = decode_message(
        encode(Message{{ClusterId{1}, VoterId{2}, Bytes(max_name, 'n'), VoterId{3}, 7}, response}));
    REQUIRE(decoded);
    CHECK(std::get<AppendResponse>(decoded->body).stranded == response.stranded);
    CHECK(Standbys::encode_held(std::vector<Bytes>(16, "web")));
    CHECK_FALSE(Standbys::encode_held(std::vector<Bytes>(17, "web")));
}
