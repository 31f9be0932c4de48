#include "agent/features/services/routing_view.h"

#include <catch2/catch.hpp>

#include <algorithm>

#include "agent/features/services/picker.h"
#include "tests/support/sample_cluster.h"

namespace muster::services {
namespace {

using namespace std::chrono_literals;
using cluster::Status;
using swim::Connectivity;

// This agent, a, and the members b and c each offer web. b also offers db.
struct RoutedCluster : SampleCluster {
    RoutedCluster() {
        for (const char* name : {"a", "b", "c"})
            add_member(name);
        member("b").offers.push_back(sample_offer("db", 5432));
    }

    void add_member(const Bytes& name) {
        const std::size_t number = members.size() + 1;
        const std::string ip =
            "10.0." + std::to_string(number / 256) + "." + std::to_string(number % 256);
        members.push_back({name, *Endpoint::parse(ip, 7946), {sample_offer("web")}});
    }
    void lose_peers() {
        state.connectivity = Connectivity::Isolated;
        for (std::size_t i = 1; i < members.size(); ++i)
            set_status(members[i].name, Status::Failed);
    }

    // Ticks the view only when it asks for that. Connections end at once.
    void run_for(Duration time) {
        ++state.index;
        const TimePoint end = now + time;
        for (TimePoint due = view().next_deadline(state); due <= end;
             due = view().next_deadline(state)) {
            now = std::max(now, due);
            const RoutingView::Output out = view().tick(now, state);
            changes += out.has_changed ? 1U : 0U;
            connections += out.tests.size();
            for (const Endpoint& endpoint : out.tests) {
                view().on_test(now, endpoint,
                               dead.contains(endpoint.ip_text()) ? failure : TestResult::Connected);
            }
        }
        now = end;
    }

    std::string healthy() {
        std::string text;
        for (const Instance& each : table()->catalog->all()) {
            if (each.healthy()) {
                text += (text.empty() ? "" : " ") + each.name.service + "@" + each.member +
                        (each.backup ? "*" : "");
            }
        }
        return text;
    }
    // Returns the members of all the instances that a pick chooses from.
    std::string picks(Filter filter = {}, Strategy strategy = Strategy::RoundRobin) {
        Picker picker("a", {}, 1);
        picker.set_catalog(table()->catalog);
        std::string names;
        for (const Catalog::Ref ref :
             picker.pick({"web", strategy, "key", 9, std::move(filter)}).instances) {
            names += picker.catalog().member(ref);
        }
        std::ranges::sort(names);
        return names;
    }

    const std::string all = "db@b web@a web@b web@c";
    std::set<std::string> dead;  // addresses that accept no connection
    TestResult failure = TestResult::Unreachable;
    std::size_t connections = 0;
    std::size_t changes = 0;
};

TEST_CASE_METHOD(RoutedCluster,
                 "RoutingView: a connected agent follows the members and tests none") {
    set_status("b", Status::Failed);
    member("c").suspect = true;
    run_for(1min);
    CHECK(healthy() == "web@a web@c");
    CHECK(connections == 0);
    CHECK(view().next_deadline(state) == never);
}

TEST_CASE_METHOD(RoutedCluster, "RoutingView: an unreachable live instance becomes a reserve") {
    dead = {"10.0.0.2"};
    state.unconfirmed = {"b"};
    CHECK(healthy() == all);
    run_for(11min);
    connections = 0;
    run_for(10min);
    CHECK(connections == 2 * 10);
    CHECK(healthy() == "db@b web@a web@c");
    CHECK(picks() == "ac");
    CHECK(picks({}, Strategy::Key) == "abc");

    const std::size_t before = changes;
    const bool is_confirmed = GENERATE(false, true);  // otherwise only the service is reachable
    is_confirmed ? state.unconfirmed.clear() : dead.clear();
    run_for(61s);
    CHECK(healthy() == all);
    CHECK(changes > before);
}

TEST_CASE_METHOD(RoutedCluster,
                 "RoutingView: a live instance that accepts or refuses stays in use") {
    dead = {"10.0.0.2"};
    failure = TestResult::Refused;
    state.unconfirmed = {"b", "c"};
    run_for(1min);
    CHECK(connections > 0);
    CHECK(healthy() == all);
    state.unconfirmed.clear();
    run_for(1s);
    CHECK(changes == 0);
    CHECK(view().next_deadline(state) == never);
}

TEST_CASE_METHOD(RoutedCluster,
                 "RoutingView: a test from before a member's return does not count against it") {
    state.unconfirmed = {"b"};
    now += 5s;
    const std::vector<Endpoint> old_tests = view().tick(now, state).tests;
    REQUIRE(old_tests.size() == 2);
    state.unconfirmed.clear();
    run_for(500ms);
    state.unconfirmed = {"b"};
    run_for(1500ms);

    for (const Endpoint& endpoint : old_tests)
        view().on_test(now, endpoint, TestResult::Unreachable);
    CHECK(healthy() == all);

    // New tests start at once, and their results count.
    const bool is_cut_again = GENERATE(false, true);
    if (is_cut_again)
        dead = {"10.0.0.2"};
    run_for(1ms);
    CHECK(connections == 2);
    CHECK(picks() == (is_cut_again ? "ac" : "abc"));
}

TEST_CASE_METHOD(RoutedCluster, "RoutingView: a cut-off agent keeps the instances that answer") {
    lose_peers();
    run_for(1h);
    CHECK(healthy() == all);
    CHECK(table()->doubted == std::vector<Bytes>{"b", "c"});
    CHECK(connections < 3 * 370);

    const std::size_t before = changes;
    dead = {"10.0.0.2"};
    run_for(11s);
    CHECK(healthy() == "web@a web@c");
    CHECK(changes > before);
    dead.clear();
    run_for(4s);
    CHECK(healthy() == all);
}

TEST_CASE_METHOD(RoutedCluster, "RoutingView: a test revives an instance only within ten minutes") {
    const bool is_long = GENERATE(false, true);
    lose_peers();
    run_for(1min);
    dead = {"10.0.0.2"};
    run_for(is_long ? 11min : 9min);
    dead.clear();
    run_for(2min);
    CHECK(healthy() == (is_long ? "web@a web@c" : all));
    CHECK(view().members_in_use().contains("b") == !is_long);
    CHECK(view().members_in_use().contains("c"));
    set_status("b", Status::Alive);
    run_for(1s);
    CHECK(healthy() == all);
}

TEST_CASE_METHOD(RoutedCluster, "RoutingView: an address that a new member has is not tested") {
    lose_peers();
    run_for(1min);
    members.push_back({"d", *Endpoint::parse("10.0.0.2", 7946), {sample_offer("billing")}});
    run_for(1s);
    CHECK(healthy() == "billing@d web@a web@c");
}

TEST_CASE_METHOD(RoutedCluster, "RoutingView: a large cluster tests suspects only after a cut") {
    dead = {"10.0.0.2"};
    member("b").suspect = member("c").suspect = true;
    state.connectivity = Connectivity::Checking;
    run_for(3s);
    CHECK(healthy() == all);
    CHECK(connections == 0);
    state.connectivity = Connectivity::Isolated;
    run_for(1s);
    CHECK(healthy() == "web@a web@c");
}

TEST_CASE_METHOD(RoutedCluster, "RoutingView: a failure that a majority confirmed is not tested") {
    set_status("b", Status::Failed);
    run_for(1s);
    state.settled_before = now;
    run_for(1min);
    set_status("c", Status::Failed);
    state.connectivity = Connectivity::Isolated;
    run_for(1min);
    CHECK(healthy() == "web@a web@c");
}

TEST_CASE_METHOD(RoutedCluster, "RoutingView: the doubt outlasts the repair, and then tests stop") {
    lose_peers();
    run_for(1min);
    set_status("c", Status::Alive);
    state.connectivity = Connectivity::Connected;
    state.settled_before = now;
    run_for(RoutingView::return_time - 1s);
    CHECK(healthy() == all);
    const std::size_t before = changes;
    run_for(2s);
    CHECK(changes > before);
    CHECK(healthy() == "web@a web@c");
    CHECK(view().next_deadline(state) == never);
}

TEST_CASE_METHOD(RoutedCluster, "RoutingView: an instance that was down is never used") {
    member("b").offers[1].tag.up = false;
    const std::string event = GENERATE("in doubt", "held out", "left");
    CAPTURE(event);
    if (event == "in doubt")
        lose_peers();
    else
        set_status("b", event == "left" ? Status::Left : Status::Failed);
    member("b").held_out = event == "held out";
    run_for(5s);
    CHECK(!healthy().contains("db"));
}

TEST_CASE_METHOD(RoutedCluster, "RoutingView: an untested instance is only a reserve") {
    config.connection_tests = GENERATE(true, false);
    if (config.connection_tests)
        config.untested_ports = {80, 5432};
    lose_peers();
    run_for(1min);
    CHECK(healthy() == "db@b web@a");
    CHECK(connections == 0);
}

TEST_CASE_METHOD(RoutedCluster, "RoutingView: connections are bounded, by whole services") {
    const std::size_t peers = GENERATE(std::size_t{200}, RoutingView::max_tested);
    while (members.size() <= peers)
        add_member("n" + std::to_string(members.size()));
    lose_peers();
    const bool fits = peers < RoutingView::max_tested;
    CHECK(view().tick(now, state).tests.size() == (fits ? ConnectionTests::max_running : 1));
    CHECK(view().tick(now + 1s, state).tests.empty());
}

TEST_CASE_METHOD(RoutedCluster, "RoutingView: a service's last instance outlasts a leave briefly") {
    for (const Status status : {Status::Leaving, Status::Left}) {
        set_status("b", status);
        CHECK(healthy() == "db@b web@a web@c");
    }
    CHECK(table()->catalog->find("web").size() == 2);
    run_for(RoutingView::leave_time);
    CHECK(changes == 1);
    CHECK(healthy() == "web@a web@c");
}

TEST_CASE_METHOD(RoutedCluster, "RoutingView: the last capacity is judged after filtering") {
    member("b").offers[0].description.tags = {"primary"};
    const bool is_held_out = GENERATE(true, false);
    CAPTURE(is_held_out);
    if (is_held_out) {
        set_status("b", Status::Failed);
        member("b").held_out = true;
    } else {
        member("b").offers[0].tag.up = false;
        CHECK(picks({.instance_tags = {"primary"}}).empty());
        member("b").offers[0].damped = true;
    }
    for (const Strategy strategy : {Strategy::RoundRobin, Strategy::Key}) {
        CHECK(picks({}, strategy) == "ac");
        CHECK(picks({.instance_tags = {"primary"}}, strategy) == "b");
    }
}

TEST_CASE_METHOD(RoutedCluster, "RoutingView: prefer_tag makes the other members backups") {
    config.prefer_tag = "zone";
    member("a").tags = member("c").tags = {{"zone", "east"}};
    CHECK(healthy() == "db@b web@a web@b* web@c");
    CHECK(picks() == "ac");
    CHECK(picks({}, Strategy::Key) == "abc");
    member("a").offers[0].tag.up = false;
    member("c").suspect = true;
    CHECK(picks() == "b");
    set_status("c", Status::Failed);
    CHECK(healthy() == "db@b web@b");

    set_status("c", Status::Alive);
    member("a").tags.clear();
    CHECK(healthy() == "db@b web@b web@c");
}

TEST_CASE_METHOD(RoutedCluster, "RoutingView: an agent that restarts cut off serves what answers") {
    lose_peers();
    state.has_joined = false;
    restart();
    run_for(900ms);
    CHECK(connections == 0);
    CHECK_FALSE(table()->has_joined);
    run_for(RoutingView::settle_time);
    CHECK(table()->has_joined);
    CHECK(table()->wait_reason.empty());
    CHECK(healthy() == all);
}

TEST_CASE_METHOD(RoutedCluster, "RoutingView: waits for a lost member's section while it answers") {
    lose_peers();
    member("b").lacks_section = true;
    run_for(1h);
    CHECK(table()->is_loading);
    dead = {"10.0.0.2"};
    run_for(11s);
    CHECK_FALSE(table()->is_loading);
}

TEST_CASE_METHOD(RoutedCluster, "RoutingView: an agent that restarts in a minority tests first") {
    lose_peers();
    restart();
    CHECK_FALSE(table()->has_joined);
    const std::vector<Endpoint> tests = view().tick(now, state).tests;
    REQUIRE(tests.size() == 3);
    const bool is_c_silent = GENERATE(false, true);
    for (const Endpoint& endpoint : tests)
        if (!is_c_silent || endpoint.ip_text() == "10.0.0.2")
            view().on_test(now, endpoint, TestResult::Connected);
    CHECK(view().table(now, state)->has_joined == !is_c_silent);
    CHECK(view().table(now + 500ms, state)->has_joined);
    CHECK(healthy() == (is_c_silent ? "db@b web@a web@b" : all));
}

TEST_CASE_METHOD(RoutedCluster, "RoutingView: is ready when the first tests end or time out") {
    lose_peers();
    restart();
    CHECK_FALSE(view().is_ready(now, state));
    const std::vector<Endpoint> tests = view().tick(now, state).tests;
    SECTION("all answer") {
        CHECK_FALSE(tests.empty());
        for (const Endpoint& endpoint : tests)
            view().on_test(now, endpoint, TestResult::Connected);
    }
    SECTION("none answers") {
        CHECK_FALSE(view().is_ready(now + 499ms, state));
        now += 500ms;
    }
    CHECK(view().is_ready(now, state));
    CHECK(table()->has_joined);
}

TEST_CASE_METHOD(RoutedCluster, "RoutingView: is ready at once without tests, and then stays so") {
    restart();
    CHECK(view().is_ready(now, state));
    lose_peers();
    ++state.index;
    CHECK(table()->has_joined);
    CHECK(view().is_ready(now, state));
}

TEST_CASE_METHOD(RoutedCluster, "RoutingView: a whole list waits for first checks and for peers") {
    const bool is_alone = GENERATE(false, true);
    if (is_alone)
        members = {{"a", members[0].endpoint}};
    restart();
    CHECK_FALSE(table()->wait_reason.empty());
    now += RoutingView::settle_time;
    CHECK(view().table(now, state)->wait_reason.empty() == !is_alone);
    now += RoutingView::peer_time;
    CHECK(view().table(now, state)->wait_reason.empty());
}

TEST_CASE_METHOD(RoutedCluster, "Catalog: reports only the services that have changed") {
    const auto before = table();
    member("b").offers[1].tag.up = false;
    member("c").tags = {{"role", "x"}};
    CHECK(table()->catalog->changed_services(*before->catalog) == std::set<Bytes>{"db"});
    members.pop_back();
    CHECK(table()->catalog->changed_services(*before->catalog) == std::set<Bytes>{"db", "web"});
}

}  // namespace
}  // namespace muster::services
