// Storing and copying the annex (docs/internals/annex.md).
// Schedules F26 and F27 are in docs/internals/election.md.
#include "tests/unit/election/test_cluster.h"

namespace muster::election::test {
namespace {

// Returns an annex of about 40 pages. Two versions differ in one row.
AnnexPtr annex_version(int version) {
    std::vector<Bytes> rows{"150 version " + std::to_string(version)};
    for (int i = 0; i < 200; ++i)
        rows.push_back(std::to_string(i) + Bytes(200, 'x'));
    return Annex::from_rows(std::move(rows));
}

// A leads, and all three voters have version 1.
struct AnnexCluster : TestCluster {
    AnnexCluster() {
        bootstrap({"A", "B", "C"});
        run({"A"}, 2s);
        propose(1);
        REQUIRE(is_committed());
    }
    void propose(int version) {
        apply_input("A", [version](Election& election, TimePoint at, Output& out) {
            const AnnexPtr annex = annex_version(version);
            Record next;
            next.annex = AnnexRef{annex->hash(), annex};
            election.extend(at, next, out);
        });
        settle();
    }
    bool is_committed() { return at("A").lease()->committed == at("A").state().key(); }
    bool stores(const std::string& name, int version) {
        const AnnexPtr annex = on_disk(name).annex();
        return annex && annex->bytes() == annex_version(version)->bytes();
    }
    void damage(const std::string& name) {
        host(name).file.damage_annex();
        start(name);
    }
    // Commits version 2 without C, and kills A. B and C do not reach each other.
    void leave_c_behind() {
        isolate("C");
        propose(2);
        crash("A");
        run({"B", "C"}, 3s);
    }
    void recover(const std::string& name, bool accept_loss = false) {
        heal();
        apply_input(name, [accept_loss](Election& election, TimePoint at, Output& out) {
            REQUIRE(election.recover(at, {"B", "C"}, out, accept_loss));
        });
        settle();
    }
};

TEST_CASE("Annex: a patch reproduces any other annex, and only that one") {
    Random random(1);
    const auto draw = [&random] {
        std::vector<Bytes> rows(random.below(std::uint64_t{12}));
        for (Bytes& row : rows)
            row = std::to_string(random.below(std::uint64_t{15}));
        return Annex::from_rows(rows);
    };
    for (int i = 0; i < 200; ++i) {
        const AnnexPtr base = draw();
        const AnnexPtr target = draw();
        const Bytes patch = base->diff(*target);
        const AnnexPtr result = base->patched(patch, target->hash());
        REQUIRE(result);
        CHECK(result->bytes() == target->bytes());
        CHECK_FALSE(base->patched(patch, target->hash() + 1));
        CHECK_FALSE(base->patched(patch.substr(0, patch.size() - 1), target->hash()));
    }
}

TEST_CASE("Annex: a record is not adopted before its annex (F26)") {
    AnnexCluster fixture;
    fixture.withhold("AnnexPage");
    fixture.propose(2);
    REQUIRE(fixture.withheld.size() == 2);
    CHECK(fixture.withheld[0].bytes.size() < 200);
    fixture.run({"A"}, 2s);
    REQUIRE(fixture.leads("A"));
    CHECK_FALSE(fixture.is_committed());
    fixture.crash("A");
    fixture.run({"B"}, 3s);
    CHECK(fixture.leads("B"));
    CHECK(fixture.stores("B", 1));
}

TEST_CASE("Annex: only messages and slots with an annex have version 2 (F27)") {
    AnnexCluster fixture;
    HardState state = fixture.on_disk("A");
    for (const char version : {'\2', '\1'}) {
        const Record& record = *state.record;
        CHECK(encode_slot(state, 1)[15] == version);
        for (const Body& body : std::vector<Body>{
                 Append{1, 1, record.key, record, {}, {}}, PreVoteResponse{1, false, 0, record},
                 VoteResponse{1, false, 0, record},
                 BootstrapPrepareResponse{ClusterId{1}, true, 1, record, {}},
                 BootstrapCommit{ClusterId{1}, record}}) {
            CHECK(encode(Message{{}, body})[1] == version);
        }
        state.record->annex.reset();
    }
}

TEST_CASE("Annex: a crash during a write leaves the stored record its annex") {
    using enum VoterFile::Progress;
    AnnexCluster fixture;
    fixture.host("B").slow_disk = true;
    fixture.start("B");
    fixture.propose(2);
    const auto progress = GENERATE(None, TornFirstSlot, FirstSlot);
    fixture.host("B").file.apply(fixture.host("B").write.value(), progress);
    CHECK(fixture.stores("B", progress == FirstSlot ? 2 : 1));
}

TEST_CASE("Annex: one damaged copy loses nothing, and is written first at the next start") {
    AnnexCluster fixture;
    fixture.propose(2);
    fixture.isolate("B");
    const std::size_t damaged = GENERATE(0U, 1U);
    fixture.host("B").file.damage_annex(damaged);
    CHECK(fixture.stores("B", 2));
    fixture.host("B").slow_disk = true;
    fixture.start("B");
    REQUIRE(fixture.host("B").write);
    CHECK(fixture.host("B").write->annex_slot == damaged);
    fixture.end_write("B");
    fixture.host("B").file.damage_annex(1 - damaged);
    CHECK(fixture.stores("B", 2));
}

TEST_CASE("Annex: a voter with a damaged copy votes but neither leads nor acknowledges") {
    AnnexCluster fixture;
    fixture.withhold("AnnexPage");
    fixture.damage("B");
    fixture.withhold("AppendResponse");
    fixture.isolate("C");
    fixture.run({"A"}, 100ms);
    CHECK(std::get<AppendResponse>(fixture.withheld.at(0).message().body).key == Key{});
    fixture.crash("A");
    fixture.heal();
    fixture.run({"B"}, 2s);
    CHECK(fixture.at("B").lease_term() == 0);
    fixture.run({"C"}, 1s);
    CHECK(fixture.at("C").lease_term() != 0);
    fixture.stop_withholding();
    fixture.run({"C"}, 1s);
    CHECK(fixture.leads("C"));
    CHECK(fixture.stores("B", 1));
}

TEST_CASE("Annex: a damaged copy is repaired with or without a leader") {
    AnnexCluster fixture;
    fixture.damage("B");
    fixture.run({GENERATE(as<std::string>(), "A", "B")}, 2s);
    CHECK(fixture.stores("B", 1));
}

TEST_CASE("Annex: a candidate fetches the annex of a forwarded record") {
    AnnexCluster fixture;
    fixture.leave_c_behind();
    fixture.heal();
    fixture.run({"C"}, 5s);
    CHECK(fixture.leads("C"));
    CHECK(fixture.stores("C", 2));
}

TEST_CASE("Annex: a download completes despite lost pages and constant changes") {
    AnnexCluster fixture;
    fixture.damage("C");
    fixture.withhold("AnnexPage");
    Random random(1);
    for (int version = 2; fixture.at("C").state().lacks_annex(); ++version) {
        REQUIRE(version < 200);
        fixture.propose(version);
        for (const SentMessage& page : std::exchange(fixture.withheld, {}))
            if (page.to == "B" || random.chance(0.7))
                fixture.deliver(page);
        fixture.pass(20ms);
    }
}

TEST_CASE("Annex: a voter with a slow disk keeps receiving small patches") {
    AnnexCluster fixture;
    fixture.host("C").slow_disk = true;
    for (int version = 2; version < 20; ++version)
        fixture.propose(version);
    fixture.withhold("AnnexPage");
    fixture.propose(20);
    REQUIRE(fixture.withheld.size() == 2);
    for (const SentMessage& page : fixture.withheld)
        CHECK(page.bytes.size() < 200);
}

TEST_CASE("Annex: a recovery gives every survivor the newest annex") {
    AnnexCluster fixture;
    fixture.leave_c_behind();
    fixture.recover(GENERATE(as<std::string>(), "B", "C"));
    for (const char* name : {"B", "C"}) {
        CHECK(fixture.on_disk(name).record->voters.size() == 2);
        CHECK(fixture.stores(name, 2));
    }
}

TEST_CASE("Annex: a survivor waits for the annex before it adopts the recovered record") {
    AnnexCluster fixture;
    fixture.leave_c_behind();
    fixture.withhold("AnnexPage");
    fixture.recover("B");
    REQUIRE(fixture.on_disk("B").record->voters.size() == 2);
    CHECK(fixture.stores("C", 1));
    fixture.stop_withholding();
    fixture.run({"B", "C"}, 3s);
    CHECK(fixture.stores("C", 2));
}

TEST_CASE("Annex: a recovery without the newest annex needs the operator's consent") {
    AnnexCluster fixture;
    fixture.leave_c_behind();
    fixture.damage("B");
    const bool all_lost = GENERATE(false, true);
    if (all_lost)
        fixture.damage("C");
    fixture.heal();
    fixture.run({"B", "C"}, 5s);
    const std::string coordinator = GENERATE("B", "C");
    CHECK_THAT(fixture.at(coordinator).leader(fixture.local(coordinator)).reason,
               Catch::Contains("lacks the annex"));
    fixture.recover(coordinator);
    REQUIRE(fixture.at(coordinator).recovery_error());
    CHECK(fixture.on_disk("B").record->voters.size() == 3);
    fixture.recover(coordinator, /*accept_loss=*/true);
    fixture.run({"B"}, 3s);
    CHECK(fixture.leads("B"));
    CHECK(fixture.stores("B", 1) == !all_lost);
}

TEST_CASE("Annex: an agent that does not report support is refused as a new voter") {
    AnnexCluster fixture;
    fixture.start("D");
    fixture.withhold("AppendResponse");
    fixture.apply_input("A", [&](Election& election, TimePoint now, Output& out) {
        REQUIRE(election.change(now, 1, Change{Voter{"D", fixture.at("D").state().id}}, out));
    });
    const bool supports = GENERATE(false, true);
    for (int round = 0; round < 40; ++round) {
        fixture.run({"A"}, 50ms);
        for (const SentMessage& sent : std::exchange(fixture.withheld, {})) {
            Message response = sent.message();
            if (sent.from == "D" && !supports)
                std::get<AppendResponse>(response.body).supports_annex.reset();
            fixture.deliver({sent.from, sent.to, encode(response)});
        }
    }
    CHECK(fixture.at("D").is_voter() == supports);
}

TEST_CASE("Annex: a new voter is added only when it has a copy") {
    AnnexCluster fixture;
    fixture.start("D");
    fixture.withhold("AnnexPage");
    fixture.apply_input("A", [&](Election& election, TimePoint now, Output& out) {
        REQUIRE(election.change(now, 1, Change{Voter{"D", fixture.at("D").state().id}}, out));
    });
    fixture.run({"A"}, 2s);
    CHECK(fixture.on_disk("A").record->voters.size() == 3);
    fixture.stop_withholding();
    fixture.run({"A"}, 1s);
    CHECK(fixture.at("D").is_voter());
    CHECK(fixture.stores("D", 1));
}

}  // namespace
}  // namespace muster::election::test
