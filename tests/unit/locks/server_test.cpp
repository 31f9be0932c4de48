#include "agent/features/locks/server.h"

#include <catch2/catch.hpp>
#include <memory>
#include <set>

using namespace muster;
using namespace muster::locks;
using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t noon = 1800000000;

// A Server whose record, time and commits the test controls.
struct Leader {
    Leader() {
        record.key = {1, 1};
        record.cluster = election::ClusterId{7};
        record.lease_ms = 800;
        record.drift_ppm = 10000;
        record.voters = {{"a", election::VoterId{1}}};
        elect();
    }
    void elect() {
        record.key = {record.key.term + 1, record.key.index + 1};
        server = std::make_unique<Server>(now, record, out, counters);
    }
    void propose() {
        if (server->has_proposal()) {
            record = server->propose(record).value();
            ++record.key.index;
        }
    }
    void commit() {
        propose();
        server->on_committed(now, record.key);
    }
    void pass(Duration time) {
        const TimePoint end = now + time;
        while (server->next_deadline() <= end) {
            now = std::max(now, server->next_deadline());
            server->tick(now, record);
        }
        now = end;
    }
    Response ask(const Body& request, const Bytes& member = "m") {
        server->serve({now, record, clocks, {member}, 1, drained.contains(member)}, request);
        server->check();
        return std::get<Response>(out.back().body);
    }
    // Repeats the request after a commit.
    Response settle(const Body& request, const Bytes& member = "m") {
        ask(request, member);
        commit();
        return ask(request, member);
    }
    // Acquires a lease and returns the request that renews it.
    Hold acquire(Hold request) {
        const Response response = settle(request);
        REQUIRE(response.state == State::Held);
        request.token = response.token;
        request.slot = response.slot;
        request.cluster = response.cluster;
        return request;
    }
    std::vector<Id> take_turns() {
        std::vector<Id> ids;
        for (const Outgoing& message : std::exchange(out, {}))
            if (const auto* turn = std::get_if<Turn>(&message.body); turn && turn->id != 0)
                ids.push_back(turn->id);
        return ids;
    }

    TimePoint now{1h};
    election::Record record;
    VoterClocks clocks{{noon, noon, noon}, 3};
    std::set<Bytes> drained;
    std::vector<Outgoing> out;
    Stats counters;
    std::unique_ptr<Server> server;
};

}  // namespace

TEST_CASE("Lock server: it sets no timer before its first use and after its last") {
    Leader leader;
    CHECK(leader.server->next_deadline() == never);
    leader.acquire({"x", 1});
    leader.ask(Release{"x", 1});
    leader.pass(21s);
    leader.commit();
    CHECK(read_extension(leader.record).extension.covers == Covers{});
    CHECK(leader.server->next_deadline() == never);
}

TEST_CASE("Lock server: a grant needs its cover in the committed and the proposed record") {
    Leader leader;
    CHECK(leader.ask(Hold{"x", 1}).reason == Reason::Commit);
    leader.propose();
    CHECK(leader.ask(Hold{"x", 1}).reason == Reason::Commit);
    leader.commit();
    CHECK(leader.take_turns() == std::vector<Id>{1});
    CHECK(leader.ask(Hold{"x", 1}).ttl_ms == 10000);
    leader.ask(Release{"x", 1});
    leader.pass(21s);
    leader.propose();
    CHECK(leader.ask(Hold{"x", 2}).reason == Reason::Commit);
}

TEST_CASE("Lock server: waiters are served in order, under the smallest limit") {
    Leader leader;
    const Hold first = leader.acquire({"x", 1, 2});
    CHECK(leader.acquire({"x", 2, 5}).slot == 1);
    CHECK(leader.ask(Hold{"x", 3, 5}).reason == Reason::Full);
    CHECK(leader.ask(Hold{"x", 4, 5}).reason == Reason::Full);
    leader.take_turns();
    leader.ask(Release{"x", 2});
    CHECK(leader.take_turns() == std::vector<Id>{3});
    CHECK(leader.ask(Hold{"x", 4, 5}).reason == Reason::Full);
    const Response third = leader.ask(Hold{"x", 3, 5});
    CHECK(third.slot == 1);
    CHECK(third.token > first.token);
    CHECK(leader.ask(Hold{"x", 2, 5}).state == State::Lost);
}

TEST_CASE("Lock server: a drain moves a waiter back, and its end restores the waiter's place") {
    Leader leader;
    leader.acquire({"x", 1});
    leader.ask(Hold{"x", 2}, "first");
    leader.ask(Hold{"x", 3}, "second");
    leader.take_turns();
    leader.ask(Release{"x", 1});
    CHECK(leader.take_turns() == std::vector<Id>{2});

    leader.drained = {"first"};
    CHECK(leader.ask(Hold{"x", 2}, "first").reason == Reason::Full);
    CHECK(leader.take_turns() == std::vector<Id>{3});
    leader.drained.clear();
    CHECK(leader.ask(Hold{"x", 2}, "first").state == State::Held);
}

TEST_CASE("Lock server: a drained waiter gets a slot that the other waiters leave") {
    Leader leader;
    leader.drained = {"drained"};
    leader.ask(Hold{"x", 1, 2}, "drained");
    leader.ask(Hold{"x", 2, 2}, "drained");
    leader.ask(Hold{"x", 3, 2});
    leader.commit();
    CHECK(leader.take_turns() == std::vector<Id>{3, 1});
    CHECK(leader.ask(Hold{"x", 2, 2}, "drained").reason == Reason::Full);
    CHECK(leader.ask(Hold{"x", 1, 2}, "drained").state == State::Held);
    CHECK(leader.ask(Hold{"x", 3, 2}).state == State::Held);
}

TEST_CASE("Lock server: a silent holder keeps its slot for longer than its TTL") {
    Leader leader;
    const Hold held = leader.acquire({"x", 1});
    leader.pass(10200ms);
    CHECK(leader.ask(Hold{"x", 2}).reason == Reason::Full);
    leader.pass(10ms);
    CHECK(leader.ask(held).state == State::Lost);
    CHECK(leader.ask(Hold{"x", 2}).state == State::Held);
}

TEST_CASE("Lock server: a new leader accepts reclaims and grants nothing in the grace period") {
    Leader leader;
    const Hold stale = leader.acquire({"x", 1, 2});
    leader.pass(11s);
    const Hold valid = leader.acquire({"x", 2, 2});
    leader.elect();
    CHECK(leader.ask(stale).state == State::Held);
    CHECK(leader.ask(valid).token == valid.token);
    CHECK(leader.ask(stale).state == State::Lost);
    leader.pass(10200ms);
    CHECK(leader.ask(Hold{"x", 3, 2}).reason == Reason::Grace);
    CHECK(leader.ask(valid).state == State::Held);
    leader.take_turns();
    leader.pass(10ms);
    CHECK(leader.take_turns() == std::vector<Id>{3});
}

TEST_CASE("Lock server: an adopted table ends only the grace periods that its leader had ended") {
    Leader leader;
    const Hold held = leader.acquire({"x", 1, 2});
    const bool was_in_grace = GENERATE(false, true);
    if (was_in_grace) {
        leader.elect();
        leader.ask(held);
    }
    leader.pass(4s);
    const FinalTable table = leader.server->final_table(leader.now);
    leader.elect();
    leader.server->adopt(leader.now, table);
    const Response response = leader.ask(Hold{"x", 2, 2});
    CHECK(response.grace_ms == (was_in_grace ? 6204 : 0));
    CHECK(response.slot == (was_in_grace ? 0 : 1));
    CHECK(leader.ask(held).state == State::Held);
}

TEST_CASE("Lock server: a kept hold survives a failover and ends only with its token") {
    Leader leader;
    const Hold held = leader.acquire({"x", 1});
    CHECK(leader.ask(Keep{held}).state == State::Held);
    CHECK(leader.settle(Keep{held}).state == State::Kept);
    leader.elect();
    leader.pass(1min);
    CHECK(leader.settle(Hold{"x", 2}).reason == Reason::Full);
    CHECK(leader.ask(Keep{{"x", 3}}, "other").state == State::Lost);
    const Response refreshed = leader.settle(Keep{{"x", 3}});
    CHECK(refreshed.token > held.token);
    CHECK(leader.settle(Unkeep{"x", "m", held.token}).state == State::Released);
    CHECK(leader.ask(Unkeep{"x", "m", 0}).token == refreshed.token);
    leader.ask(Unkeep{"x", "m", refreshed.token});
    leader.propose();
    CHECK(leader.ask(Hold{"x", 2}).reason == Reason::Full);
    leader.commit();
    CHECK(leader.ask(Hold{"x", 2}).state == State::Held);
}

TEST_CASE("Lock server: each limit has its own reason") {
    Leader leader;
    SECTION("entries") {
        for (Id id = 1; id <= max_entries; ++id)
            leader.ask(Hold{std::to_string(id % 64), id});
        CHECK(leader.ask(Hold{"x", 9999}).reason == Reason::TableFull);
        const Hold queued{.name = "x", .id = 9999, .place = 1, .cluster = leader.record.cluster};
        CHECK(leader.ask(queued).state == State::Waiting);
    }
    SECTION("kept holds") {
        for (Id id = 1; id <= max_kept_in_record; ++id)
            CHECK(leader.settle(Keep{leader.acquire({"x", id, 20})}).state == State::Kept);
        CHECK(leader.ask(Keep{leader.acquire({"x", 99, 20})}).reason == Reason::RecordFull);
    }
    SECTION("the record") {
        Response response;
        for (Id id = 1; id <= max_kept_in_record; ++id) {
            response =
                leader.settle(Keep{leader.acquire({Bytes(64, 'x'), id, 20})}, Bytes(255, 'm'));
        }
        CHECK(response.reason == Reason::RecordFull);
        CHECK(election::greatest_size(leader.record) <= max_record_bytes);
    }
    SECTION("jobs, until their periods have long ended") {
        for (Id id = 1; id <= max_jobs_in_record; ++id) {
            CHECK(leader.settle(ClaimJob{std::to_string(id), id, noon, 60}).state ==
                  State::Claimed);
        }
        leader.clocks.walls = {noon + 60, noon + 60, noon + 99999};
        CHECK(leader.ask(ClaimJob{"new", 1, noon + 60, 60}).reason == Reason::RecordFull);
        leader.clocks.walls = {noon + 360, noon + 360, noon + 360};
        CHECK(leader.settle(ClaimJob{"new", 1, noon + 360, 60}).state == State::Claimed);
        CHECK(leader.ask(ClaimJob{"1", 50, noon, 60}).reason == Reason::Clock);
    }
}

TEST_CASE("Lock server: a full annex refuses newcomers and displaces no job that still runs") {
    constexpr std::uint64_t day = 86400;
    const Bytes member(64, 'm');
    const auto name = [](Id id) { return Bytes(60, 'n') + std::to_string(1000 + id); };
    Extension full;
    full.annex = AnnexMode::Enabled;
    for (Id id = 1; id < max_jobs; ++id)
        full.jobs.push_back(make_job({name(id), id, noon, day}, member));
    for (Id id = 1; id < max_kept; ++id)
        full.kept.push_back({name(id), member, 0, 1, id, noon});
    Leader leader;
    leader.record = with_extension(leader.record, full);
    leader.elect();
    CHECK(leader.settle(Keep{leader.acquire({"last", 1})}).state == State::Kept);
    CHECK(leader.settle(ClaimJob{"last", 1, noon, day}).state == State::Claimed);
    CHECK(leader.settle(Keep{leader.acquire({"new", 2})}).reason == Reason::TooManyKept);

    leader.clocks.walls.assign(3, noon + 2 * day - 60);
    CHECK(leader.settle(ClaimJob{"new", 1, noon + day, day}).reason == Reason::TooManyJobs);
    CHECK(leader.settle(ClaimJob{name(1), 1, noon + day, day}).state == State::Claimed);
    leader.clocks.walls.assign(3, noon + 3 * day);
    CHECK(leader.settle(ClaimJob{"new", 1, noon + 3 * day, day}).state == State::Claimed);
    const Extension stored = read_extension(leader.record).extension;
    CHECK(stored.jobs.size() == 2);
    CHECK(stored.kept.size() == max_kept);
}

TEST_CASE("Lock server: the annex is not proposed unless every voter still supports it") {
    Leader leader;
    CHECK_FALSE(leader.server->want_annex(leader.record));
    leader.server->set_annex_supported(true);
    REQUIRE(leader.server->want_annex(leader.record));
    leader.server->set_annex_supported(false);
    CHECK_FALSE(leader.server->propose(leader.record));
}

TEST_CASE("Lock server: an annex that is stored as disabled is used only on request") {
    const AnnexMode mode = GENERATE(AnnexMode::WhenNeeded, AnnexMode::Disabled);
    Extension full;
    full.annex = mode;
    for (Id id = 1; id <= max_jobs_in_record; ++id)
        full.jobs.push_back(make_job({std::to_string(id), id, noon, 3600}, "n1"));
    Leader leader;
    leader.record = with_extension(leader.record, full);
    leader.elect();
    leader.server->set_annex_supported(true);
    if (mode == AnnexMode::Disabled) {
        CHECK(leader.settle(ClaimJob{"new", 1, noon, 3600}).reason == Reason::RecordFull);
        REQUIRE(leader.server->want_annex(leader.record));
    }
    CHECK(leader.settle(ClaimJob{"new", 1, noon, 3600}).state == State::Claimed);
    CHECK(leader.record.annex);
    CHECK(read_extension(leader.record).extension.jobs.size() == max_jobs_in_record + 1);
}

TEST_CASE("Lock server: a period has one claimant, also across a failover") {
    Leader leader;
    const ClaimJob mine{"report", 1, noon, 3600};
    const ClaimJob other{"report", 2, noon, 3600};
    CHECK(leader.ask(mine).state == State::Waiting);
    CHECK(leader.ask(other).state == State::Waiting);
    leader.propose();
    leader.elect();
    CHECK(leader.ask(other).state == State::Taken);
    CHECK(leader.ask(mine).state == State::Claimed);

    const ClaimJob next{"report", 3, noon + 3600, 3600};
    leader.clocks.walls = {noon + 3600, noon, noon};
    CHECK(leader.ask(next).reason == Reason::Clock);
    leader.clocks.walls = {noon + 3590, noon + 3590, 0};
    CHECK(leader.settle(next).state == State::Claimed);
    CHECK(read_extension(leader.record).extension.jobs.size() == 1);
    leader.clocks.walls = {noon, noon, noon};
    CHECK(leader.ask(other).reason == Reason::Clock);
}

TEST_CASE("Lock server: only the run that made the stored claim gives it an outcome") {
    Leader leader;
    const auto outcome = [&leader] { return leader.ask(JobsPage{}).jobs.at(0).exit_code; };
    REQUIRE(leader.settle(ClaimJob{"report", 1, noon, 3600}).state == State::Claimed);
    const std::size_t size =
        size_with_extension(leader.record, read_extension(leader.record).extension);
    CHECK(leader.settle(ClaimJob{"report", 2, noon, 3600, 0}).state == State::Released);
    CHECK_FALSE(outcome());
    CHECK_FALSE(leader.ask(ClaimJob{"report", 2, noon, 3600}).exit_code);

    const ClaimJob failure{"report", 1, noon, 3600, 7};
    CHECK(leader.ask(failure).state == State::Waiting);
    CHECK(leader.settle(failure).state == State::Released);
    CHECK(size_with_extension(leader.record, read_extension(leader.record).extension) == size);
    leader.elect();
    CHECK(outcome() == 7);
    CHECK(leader.ask(JobsPage{}).jobs.at(0).member == "m");
    for (const Id id : {1U, 2U}) {
        const Response repeat = leader.ask(ClaimJob{"report", id, noon, 3600});
        CHECK(repeat.state == State::Taken);
        CHECK(repeat.exit_code == 7);
    }

    leader.clocks.walls.assign(leader.clocks.voters, noon + 3600);
    REQUIRE(leader.settle(ClaimJob{"report", 3, noon + 3600, 3600}).state == State::Claimed);
    CHECK(leader.settle(failure).state == State::Released);
    CHECK_FALSE(outcome());
    leader.clocks.walls.assign(leader.clocks.voters, noon + 9000);  // the run outlasts its period
    leader.settle(ClaimJob{"report", 3, noon + 3600, 3600, 0});
    CHECK(outcome() == 0);

    CHECK(leader.settle(ClaimJob{"other", 4, noon + 9000, 3600, 0}).state == State::Released);
    CHECK(leader.ask(JobsPage{}).jobs.size() == 1);
}
