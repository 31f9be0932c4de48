// Internal messages between musterd agents: traces and beacons.
#include <map>

#include "agent/core/cluster/queries/internal_queries.h"
#include "agent/core/cluster/queries/trace.h"
#include "tests/sim/sim.h"

namespace muster::sim {
namespace {

cluster::QueryRequest tracing() {
    cluster::QueryRequest query;
    query.name = cluster::trace_query;
    query.filter_tags = {cluster::known_query_filter()};
    query.relay_factor = 2;
    return query;
}

// Records when each host first receives a query, which advances its query clock.
void watch_arrivals(Sim& sim, std::map<Bytes, TimePoint>& arrivals) {
    const cluster::LamportTime before = sim.node(0).stats().query_time;
    sim.watch([&sim, &arrivals, before](HostId host, const Effects&) {
        if (sim.node(host).stats().query_time > before)
            arrivals.try_emplace(sim.name(host), sim.now());
    });
}

TEST_CASE("Trace: each hop names an earlier receiver and no time before the real arrival") {
    const auto seed = GENERATE(from_range(seeds(5)));
    Sim sim{seed};
    sim.start(20);
    sim.set_drift(3, 100'000);
    std::map<Bytes, TimePoint> arrivals;
    watch_arrivals(sim, arrivals);
    cluster::Trace::Names names;
    for (HostId host = 0; host < 20; ++host)
        names.insert(sim.name(host));
    cluster::Trace trace(sim.name(0), names, {});
    std::size_t programs = 0;
    sim.watch([&](HostId host, const Effects& effects) {
        programs += effects.queries.size();
        for (const cluster::QueryReply& answer : effects.query_replies)
            if (host == 0 && answer.kind == cluster::QueryReply::Kind::Response)
                trace.add_response(sim.now(), answer.from, answer.payload);
    });
    const TimePoint sent = sim.now();
    trace.send(sent);
    REQUIRE(sim.query(0, tracing()));
    sim.run_for(10s);
    CHECK(programs == 0);

    const std::vector<cluster::TraceNode> tree = trace.tree();
    CHECK(tree.size() == 20);
    std::size_t answered = 0;
    for (const cluster::TraceNode& each : tree) {
        names.erase(each.member);
        if (!each.after || !each.from)
            continue;
        ++answered;
        CAPTURE(each.member, *each.from);
        REQUIRE(arrivals.contains(each.member));
        REQUIRE(arrivals.contains(*each.from));
        CHECK(arrivals[*each.from] < arrivals[each.member]);
        const Duration truth = arrivals[each.member] - sent;
        CHECK(*each.after >= truth);
        // Allows for one response's latency, and for clock drift while the message was held.
        CHECK(*each.after <= truth + 20ms);
    }
    CHECK(names.empty());
    CHECK(answered >= 18);  // gossip sometimes misses a member
}

// ---- beacons ----

Options with_beacons() {
    Options options = lan();
    options.node.cluster.sends_beacons = true;
    return options;
}

// Measured on the host's own clock.
Duration behind(const Sim& sim, HostId host) {
    const std::optional<TimePoint> due = sim.node(host).stats().beacon_due;
    const TimePoint now = sim.host(host).clock.local(sim.now());
    return due ? std::max(now - *due, Duration::zero()) : Duration::max();
}

TEST_CASE("Beacons: one agent sends them, another takes over, and no member falls behind") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed, with_beacons()};
    sim.start(8);
    std::map<TimePoint, HostId> begun;
    cluster::LamportTime last = sim.node(0).stats().query_time;
    sim.watch([&](HostId host, const Effects&) {
        if (const auto time = sim.node(host).stats().query_time; time > last) {
            last = time;
            begun.emplace(sim.now(), host);
        }
    });
    sim.run_for(10min);
    // One agent sends a beacon every 30 s.
    CHECK(begun.size() >= 17);
    CHECK(begun.size() <= 21);
    const HostId sender = begun.rbegin()->second;
    CHECK(std::prev(begun.end(), 5)->second == sender);
    for (HostId host = 0; host < 8; ++host)
        CHECK(behind(sim, host) <= 30s);
    sim.kill(sender);
    sim.run_for(5min);
    CHECK(begun.rbegin()->second != sender);
    for (HostId host = 0; host < 8; ++host)
        if (host != sender)
            CHECK(behind(sim, host) <= 30s);
}

TEST_CASE("Beacons: an isolated member falls behind, whether or not it was the sender") {
    const auto seed = GENERATE(from_range(seeds(3)));
    Sim sim{seed, with_beacons()};
    sim.start(5);
    sim.run_for(5min);
    for (const HostId host : {HostId{1}, HostId{4}}) {
        REQUIRE(behind(sim, host) <= 30s);
        sim.cut_off(host);
        sim.run_for(5min);
        CHECK(behind(sim, host) >= 4min);
        CHECK(behind(sim, 0) <= 30s);
        sim.heal();
        sim.settle(10min);
        sim.run_for(2min);
        CHECK(behind(sim, host) <= 30s);
    }
}

TEST_CASE("Beacons: none are sent if no member reads them") {
    Sim sim{seeds(1).front()};
    sim.start(5);
    const auto before = sim.node(0).stats().query_time;
    sim.run_for(10min);
    CHECK(sim.node(0).stats().query_time == before);
    CHECK_FALSE(sim.node(0).stats().beacon_due);
}

}  // namespace
}  // namespace muster::sim
