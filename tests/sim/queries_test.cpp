// Queries, cluster-wide key operations and name conflicts.
#include <algorithm>
#include <set>

#include "tests/sim/sim.h"
#include "tests/support/keys.h"

namespace muster::sim {
namespace {

using Kind = cluster::QueryReply::Kind;

cluster::QueryRequest load(unsigned relays = 0) {
    cluster::QueryRequest wanted;
    wanted.name = "load";
    wanted.wants_acks = true;
    wanted.relay_factor = static_cast<std::uint8_t>(relays);
    return wanted;
}

// Returns the members that responded to the queries of `host`, once per response.
std::multiset<Bytes> responders_of(const Sim& sim, HostId host, Kind kind) {
    std::multiset<Bytes> names;
    for (const cluster::QueryReply& answer : sim.host(host).query_answers)
        if (answer.kind == kind)
            names.insert(answer.from);
    return names;
}

Bytes answer_of(HostId host) {
    return "answer of " + std::to_string(host);
}

// Responds to every query and records its recipients. Gossip sometimes misses a member, and
// push/pull does not carry queries.
struct Responders {
    explicit Responders(Sim& sim) {
        sim.respond_with([this, &sim](HostId host, const cluster::IncomingQuery&) {
            told.insert(sim.name(host));
            return answer_of(host);
        });
    }
    std::multiset<Bytes> told;
};

TEST_CASE("Queries: a burst from one member is received in order") {
    Sim sim{1};
    sim.start(2);
    std::vector<Bytes> heard;
    sim.respond_with([&](HostId host, const cluster::IncomingQuery& query) {
        if (host == 1)
            heard.push_back(query.name);
        return std::nullopt;
    });
    const std::vector<Bytes> asked{"q1", "q2", "q3", "q4", "q5"};
    for (const Bytes& name : asked) {
        cluster::QueryRequest wanted;
        wanted.name = name;
        REQUIRE(sim.query(0, wanted));
    }
    sim.run_for(5s);
    CHECK(heard == asked);
}

TEST_CASE("Queries: each recipient acks and responds once, and the query completes once") {
    std::size_t told = 0;
    const auto run = seeds(5);
    for (const std::uint64_t seed : run) {
        Sim sim{seed};
        sim.start(8);
        const Responders responders(sim);
        sim.network().link().duplication = 0.5;
        const auto request = sim.query(2, load(/*relays=*/2));
        REQUIRE(request);
        sim.run_for(1min);
        told += responders.told.size();
        CHECK(responders_of(sim, 2, Kind::Ack) == responders.told);
        CHECK(responders_of(sim, 2, Kind::Response) == responders.told);
        const auto& answers = sim.host(2).query_answers;
        for (const cluster::QueryReply& answer : answers) {
            CHECK(answer.request == *request);
            if (answer.kind == Kind::Response)
                CHECK(answer.payload == answer_of(static_cast<HostId>(answer.from[1] - '0')));
        }
        CHECK(responders_of(sim, 2, Kind::Done).size() == 1);
        CHECK(answers.back().kind == Kind::Done);
    }
    CAPTURE(told, run.size());
    CHECK(told * 100 >= 8 * run.size() * 95);
}

// Returns the number of responses to one query under 20% packet loss, over all seeds.
std::size_t answers_under_loss(unsigned relays, const std::vector<std::uint64_t>& run) {
    std::size_t came = 0;
    for (const std::uint64_t seed : run) {
        Sim sim{seed};
        sim.start(10);
        const Responders responders(sim);
        sim.set_loss(0.2);
        REQUIRE(sim.query(0, load(relays)));
        sim.run_for(10s);
        came += responders_of(sim, 0, Kind::Response).size();
    }
    return came;
}

TEST_CASE("Queries: relays deliver responses that the direct path loses") {
    const auto run = seeds(6);
    const std::size_t direct = answers_under_loss(0, run);
    const std::size_t relayed = answers_under_loss(3, run);
    const std::size_t all = 10 * run.size();
    CAPTURE(direct, relayed, all);
    CHECK(direct < relayed);
    CHECK(relayed * 100 >= all * 93);
}

TEST_CASE("Queries: only members that match the filter receive a query") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(5);
    sim.set_tags(1, {{"role", "web"}});
    sim.set_tags(3, {{"role", "web-canary"}});
    sim.settle(repair);
    const Responders responders(sim);
    cluster::QueryRequest wanted = load();
    wanted.filter_tags = {{"role", "^web"}};
    wanted.filter_nodes = {"n1", "n3", "n4"};
    REQUIRE(sim.query(0, wanted));
    sim.run_for(10s);
    CHECK(responders_of(sim, 0, Kind::Response) == responders.told);
    CHECK(responders_of(sim, 0, Kind::Ack) == responders.told);
    const std::multiset<Bytes> meant{"n1", "n3"};
    CHECK(std::ranges::includes(meant, responders.told));
    CHECK_FALSE(responders.told.empty());
}

TEST_CASE("Queries: a query expires on the other members if its sender dies") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed};
    sim.start(5);
    std::size_t told = 0;
    sim.respond_with([&](HostId, const cluster::IncomingQuery&) {
        ++told;
        return Bytes("to nobody");
    });
    REQUIRE(sim.query(4, load(/*relays=*/2)));
    sim.run_for(1ms);
    sim.kill(4);
    sim.run_for(5min);
    CHECK(sim.all_see(4, Status::Failed));
    CHECK(told >= 1);
    CHECK(told <= 5);
}

// ---- keys ----

Options keyed() {
    Options options = lan();
    options.keyring = muster::test::ring_of("a");
    return options;
}

TEST_CASE(
    "Queries: a query with outcomes does not wait for a member that is known to have failed") {
    Sim sim{GENERATE(from_range(seeds(10)))};
    sim.start(3);
    const Responders responders(sim);
    cluster::QueryRequest spec = load();
    spec.wants_outcomes = true;
    spec.timeout = 1min;
    const auto& replies = sim.host(0).query_answers;
    const auto is_done = [&] { return replies.back().kind == Kind::Done; };
    sim.kill(2);
    REQUIRE(sim.query(0, spec));
    CHECK_FALSE(sim.run_until(is_done, 59s));
    REQUIRE(sim.run_until(is_done, 2s));
    CHECK(replies.back().unanswered.at("n2").kind == cluster::QueryOutcome::Kind::Timeout);
    REQUIRE(sim.query(0, spec));
    REQUIRE(sim.run_until(is_done, 3s));
    CHECK(replies.back().unanswered.size() == 1);
    CHECK(replies.back().unanswered.at("n2").kind == cluster::QueryOutcome::Kind::Down);
}

TEST_CASE("Keys: an install reaches all members, or the report names those without the key") {
    std::size_t complete = 0;
    const auto run = seeds(6);
    for (const std::uint64_t seed : run) {
        Sim sim{seed, keyed()};
        sim.start(6);
        const auto request = sim.change_keys(1, cluster::KeyAction::Install, Bytes(16, 'k'));
        REQUIRE(request);
        const TimePoint begin = sim.now();
        REQUIRE(sim.run_until([&] { return !sim.host(1).key_reports.empty(); }, 4s));
        const cluster::KeyReport& report = sim.host(1).key_reports[0];
        CHECK(report.request == *request);
        CHECK(report.members == 6);
        for (HostId host = 0; host < 6; ++host) {
            const bool silent = std::ranges::contains(report.silent, sim.name(host));
            CHECK(muster::test::order(sim.host(host).keys) == (silent ? "a" : "ak"));
        }
        CHECK(report.error.empty() == report.silent.empty());
        // It completes long before the query's timeout.
        complete += one_if(report.error.empty() && sim.now() - begin < 1500ms);
        sim.run_for(1min);
        CHECK(sim.host(1).key_reports.size() == 1);
    }
    CAPTURE(complete, run.size());
    CHECK(complete * 10 >= run.size() * 8);
}

TEST_CASE("Keys: an operation survives the loss of its query or of a response") {
    Sim sim{GENERATE(from_range(seeds(10))), keyed()};
    const bool loses_query = GENERATE(true, false);
    sim.start(4);
    const TimePoint until = sim.now() + 2s;
    sim.filter([=](const SentDatagram& sent) {
        return sent.at < until && (loses_query ? sent.to == HostId{3} : sent.from == 3);
    });
    REQUIRE(sim.change_keys(1, cluster::KeyAction::Install, Bytes(16, 'k')));
    sim.run_for(10s);
    REQUIRE(sim.host(1).key_reports.size() == 1);
    CHECK(sim.host(1).key_reports[0].error.empty());
    CHECK(sim.host(1).key_reports[0].responses == 4);
    CHECK(muster::test::order(sim.host(3).keys) == "ak");
}

TEST_CASE("Keys: a dead member that is not yet detected is reported as lacking the key") {
    const auto seed = GENERATE(from_range(seeds(5)));
    Options options = keyed();
    options.node.cluster.reconnect_timeout = 10min;
    Sim sim{seed, options};
    sim.start(6);
    sim.kill(4);
    REQUIRE(sim.change_keys(1, cluster::KeyAction::Install, Bytes(16, 'k')));
    sim.run_for(10s);
    REQUIRE(sim.host(1).key_reports.size() == 1);
    const cluster::KeyReport& report = sim.host(1).key_reports[0];
    CHECK(report.error.find("/6 nodes reported success") == 1);
    CHECK(std::ranges::count(report.silent, "n4") == 1);
    CHECK(report.errors == 0);
    // Once its failure is detected, the query does not wait for it.
    sim.run_for(2min);
    REQUIRE(sim.change_keys(1, cluster::KeyAction::Install, Bytes(16, 'j')));
    sim.run_for(10s);
    REQUIRE(sim.host(1).key_reports.size() == 2);
    const auto& after = sim.host(1).key_reports[1];
    CHECK(after.members == 5);
    CHECK(std::ranges::count(after.silent, "n4") == 0);
    CHECK(after.gone.empty());
    // It is still reported after it has been reaped.
    sim.run_for(15min);
    REQUIRE(sim.sees(1, 4, Status::None));
    REQUIRE(sim.change_keys(1, cluster::KeyAction::Install, Bytes(16, 'i')));
    sim.run_for(10s);
    REQUIRE(sim.host(1).key_reports.size() == 3);
    CHECK(sim.host(1).key_reports[2].gone == std::vector<Bytes>{"n4"});
}

// ---- names ----

TEST_CASE("Name conflict: the host that the cluster already knows stays") {
    const auto seed = GENERATE(from_range(seeds(5)));
    Sim sim{seed};
    sim.start(5);
    const HostId twin = sim.add();
    sim.config(twin).swim.name = sim.name(2);
    sim.boot(twin);
    sim.join(twin, {0});
    CHECK(sim.run_until([&] { return !sim.running(twin); }, 1min));
    CHECK(sim.process(twin) == ProcessState::Killed);
    bool said = false;
    for (const Notice& notice : sim.host(twin).notices) {
        said = said || (notice.level == Notice::Level::Error &&
                        notice.text.contains("exits without leaving"));
    }
    CHECK(said);
    sim.run_for(2min);
    CHECK(sim.running(2));
    for (HostId host = 0; host < 5; ++host) {
        CHECK(sim.sees(host, 2, Status::Alive));
        CHECK(sim.sees(host, 2).endpoint == sim.endpoint(2));
    }
}

TEST_CASE("Name conflict: both hosts stay if resolution is disabled") {
    Options options = lan();
    options.node.cluster.name_conflict_resolution = false;
    Sim sim{1, options};
    sim.start(5);
    const HostId twin = sim.add();
    sim.config(twin).swim.name = sim.name(2);
    sim.boot(twin);
    sim.join(twin, {0});
    sim.run_for(2min);
    CHECK(sim.running(twin));
    CHECK_FALSE(sim.host(twin).conflicts.empty());
}

TEST_CASE("Name conflict: a host that returns at a new address does not cause one") {
    const auto seed = GENERATE(from_range(seeds(5)));
    Sim sim{seed};
    sim.start(5);
    sim.kill(2);
    sim.run_for(30s);
    sim.move(2);
    sim.boot(2);
    sim.join(2, {0});
    sim.run_for(5min);
    CHECK(sim.running(2));
}

}  // namespace
}  // namespace muster::sim
