#include "agent/features/services/local_instances.h"

#include <catch2/catch.hpp>

#include "agent/features/services/host_address.h"

using namespace muster;
using namespace muster::services;
using namespace std::chrono_literals;

namespace {

std::string summary_of(const LocalInstances& instances) {
    std::string text;
    for (const ServiceTag& tag : instances.tags())
        text += (text.empty() ? "" : " ") + tag.name.to_string() + "=" + tag.value();
    return text;
}

}  // namespace

TEST_CASE("LocalInstances: an undeclared instance exists while it is attached") {
    const TimePoint now{1s};
    LocalInstances instances(1);
    CHECK_FALSE(instances.attach(now, {"web"}, {0}));
    const auto ticket = instances.attach(now, {"web"}, {80, 3});
    REQUIRE(ticket);
    CHECK(instances.attach(now, {"web"}, {80, 3}).error().code == ErrorCode::AlreadyAttached);
    CHECK(instances.configure(now, {}).empty());
    CHECK(summary_of(instances) == "web=80/up/3");
    instances.detach(now, *ticket);
    CHECK(summary_of(instances).empty());
}

TEST_CASE("LocalInstances: attach and report must match the declaration") {
    const TimePoint now{1s};
    LocalInstances instances(1);
    instances.configure(
        now, {{.name = {"app"}, .port = 1, .checks = {{.kind = CheckKind::Attached}}},
              {.name = {"job"}, .port = 2, .checks = {{.kind = CheckKind::Ttl, .ttl = 1s}}},
              {.name = {"web"}, .port = 3, .checks = {CheckSpec()}}});
    CHECK_FALSE(instances.attach(now, {"web"}, {3}));
    CHECK_FALSE(instances.attach(now, {"app"}, {9}));
    CHECK_FALSE(instances.attach(now, {"app"}, {1, 9}));
    for (const char* name : {"app", "web", "unknown"})
        CHECK_FALSE(instances.report(now, {name}, {true}));
    CHECK(summary_of(instances) == "app=1/down job=2/down web=3/down");

    const auto ticket = instances.attach(now, {"app"}, {0});
    CHECK(instances.report(now, {"job"}, {true}));
    CHECK(summary_of(instances) == "app=1/up job=2/up web=3/down");
    instances.detach(now, *ticket);
    instances.expire(now + 1s);
    CHECK(summary_of(instances) == "app=1/down job=2/down web=3/down");
}

TEST_CASE("LocalInstances: a reload keeps the state unless the check has a new target") {
    using Phrases = std::vector<std::string>;
    const TimePoint now{1s};
    LocalInstances instances(1);
    Spec web{.name = {"web"}, .port = 80, .checks = {CheckSpec()}};
    CHECK(instances.configure(now, {web}) == Phrases{"service \"web\" added"});
    instances.finish(now, instances.start_next(now)->ticket, CheckResult{true});
    CHECK(instances.configure(now, {web}).empty());

    web.weight = 5;
    web.checks[0].interval = 1s;
    CHECK(instances.configure(now, {web}) == Phrases{"service \"web\" changed"});
    CHECK(summary_of(instances) == "web=80/up/5");

    const auto old_run = instances.start_next(now + 1s);
    REQUIRE(old_run);
    web.port = 81;
    instances.configure(now + 1s, {web});
    REQUIRE(instances.start_next(now + 1s));
    instances.finish(now + 1s, old_run->ticket, CheckResult{true});
    CHECK(summary_of(instances) == "web=81/down/5");
    CHECK(instances.configure(now + 1s, {}) == Phrases{"service \"web\" removed"});
}

TEST_CASE("LocalInstances: a reload ends an attachment unless its target and user stay") {
    const TimePoint now{1s};
    LocalInstances instances(1);
    Spec app{.name = {"app"}, .port = 1, .checks = {{.kind = CheckKind::Attached}}};
    app.uid = 33;
    instances.configure(now, {app});
    const auto ticket = instances.attach(now, {"app"}, {0});
    REQUIRE(ticket);
    app.weight = 2;
    instances.configure(now, {app});
    CHECK(instances.is_attached(*ticket));

    const std::string change =
        GENERATE(as<std::string>{}, "a new port", "a new user", "removed and declared again");
    CAPTURE(change);
    if (change == "a new port")
        app.port = 2;
    else if (change == "a new user")
        app.uid = 34;
    else
        instances.configure(now, {});
    instances.configure(now, {app});
    CHECK_FALSE(instances.is_attached(*ticket));
    CHECK_FALSE(instances.tags().front().up);

    // The end of the old connection does not affect the next attachment.
    REQUIRE(instances.attach(now, {"app"}, {0}));
    instances.detach(now, *ticket);
    CHECK(instances.tags().front().up);
}

TEST_CASE("LocalInstances: all checks must pass, and each keeps its state by its ID") {
    const TimePoint now{1s};
    Spec job{.name = {"job"},
             .port = 1,
             .checks = {{.id = "a", .kind = CheckKind::Ttl, .ttl = 9s},
                        {.id = "b", .kind = CheckKind::Ttl, .ttl = 9s}}};
    LocalInstances instances(1);
    instances.configure(now, {job});
    CHECK_FALSE(instances.report(now, {"job"}, {true}));
    CHECK_FALSE(instances.report(now, {"job"}, {true}, "c"));
    REQUIRE(instances.report(now, {"job"}, {true}, "a"));
    CHECK(summary_of(instances) == "job=1/down");

    std::swap(job.checks[0], job.checks[1]);
    LocalInstances restarted(2);
    restarted.configure(now, {job});
    restarted.restore(now, {.instances = instances.save()}, /*has_left=*/false);
    instances.configure(now, {job});
    for (LocalInstances* each : {&instances, &restarted}) {
        REQUIRE(each->report(now, {"job"}, {true}, "b"));
        CHECK(summary_of(*each) == "job=1/up");
    }
}

TEST_CASE("LocalInstances: an added check takes an instance down only by failing") {
    const TimePoint now{1s};
    Spec web{.name = {"web"}, .port = 80, .checks = {CheckSpec()}};
    LocalInstances instances(1);
    instances.configure(now, {web});
    instances.finish(now, instances.start_next(now)->ticket, CheckResult{true});
    web.checks.push_back({.id = "http", .kind = CheckKind::Http});
    instances.configure(now, {web});
    CHECK(summary_of(instances) == "web=80/up");
    instances.finish(now, instances.start_next(now)->ticket, CheckResult{false});
    CHECK(summary_of(instances) == "web=80/down");
}

TEST_CASE("LocalInstances: a new process must pass the other checks itself") {
    const TimePoint now{1s};
    LocalInstances instances(1);
    instances.configure(now, {{.name = {"web"},
                               .port = 80,
                               .checks = {{.id = "a", .kind = CheckKind::Attached}, {.id = "b"}}}});
    for (int process = 0; process < 2; ++process) {
        const auto ticket = instances.attach(now, {"web"}, {});
        REQUIRE(summary_of(instances) == "web=80/down");
        instances.finish(now, instances.start_next(now)->ticket, CheckResult{true});
        CHECK(summary_of(instances) == "web=80/up");
        instances.detach(now, *ticket, /*planned=*/true);
    }
}

TEST_CASE("LocalInstances: registered and configured instances are replaced separately") {
    const TimePoint now{1s};
    LocalInstances instances(1);
    REQUIRE(instances.set_registered(now, {{.name = {"api"}, .port = 1}}));
    instances.configure(now, {{.name = {"web"}, .port = 2}});
    CHECK_FALSE(instances.set_registered(now, {{.name = {"web"}, .port = 3}}));
    CHECK(summary_of(instances) == "api=1/up web=2/up");
    REQUIRE(instances.set_registered(now, {}));
    CHECK(summary_of(instances) == "web=2/up");
}

TEST_CASE("LocalInstances: a drain outlasts a process, but not a declaration") {
    const TimePoint now{1s};
    const Spec db{.name = {"db"}, .port = 1};
    LocalInstances instances(1);
    CHECK_FALSE(instances.drain({"db"}, true));
    instances.configure(now, {db});
    auto ticket = instances.attach(now, {"web"}, {80});
    REQUIRE(instances.drain({"db"}, true));
    REQUIRE(instances.drain({"web"}, true));
    for (int crash = 0; crash < 5; ++crash) {
        instances.detach(now, *ticket);
        ticket = instances.attach(now, {"web"}, {80});
    }
    instances.configure(now, {db});
    CHECK(summary_of(instances) == "db=1/down web=80/down");
    instances.configure(now, {});
    instances.configure(now, {db});
    REQUIRE(instances.drain({"web"}, false));
    CHECK(summary_of(instances) == "db=1/up web=80/up");
}

TEST_CASE("LocalInstances: overdue checks take turns, and sockets do not wait for processes") {
    const TimePoint now{1s};
    const CheckSpec command{.kind = CheckKind::Command};
    LocalInstances instances(1);
    instances.configure(now, {{.name = {"a"}, .port = 1, .checks = {command}},
                              {.name = {"b"}, .port = 2, .checks = {command}},
                              {.name = {"c"}, .port = 3, .checks = {CheckSpec()}}});
    CHECK(instances.start_next(now, now + 1ms)->instance.port == 3);
    CHECK(instances.next_deadline(now + 1ms) == now + 1ms);
    instances.finish(now, instances.start_next(now)->ticket, CheckResult{true});
    CHECK(instances.start_next(now + 9s)->instance.port == 2);
}

TEST_CASE("LocalInstances: an instance stays up when its host name gets a new address") {
    const TimePoint now{100s};
    Spec spec{.name = {"web"},
              .port = 80,
              .description = {.host = "web.test"},
              .checks = {{.kind = CheckKind::Ttl, .ttl = 1h}}};
    LocalInstances instances(1);
    REQUIRE(instances.set_registered(now, {spec}));
    REQUIRE(instances.report(now, {"web"}, {true}));
    spec.address = *cluster::parse_service_address("192.0.2.1");
    spec.description.host = GENERATE(as<Bytes>(), "web.test", "other.test");
    REQUIRE(instances.set_registered(now, {spec}));
    CHECK(instances.tags().front().up == (spec.description.host == "web.test"));
}

TEST_CASE("LocalInstances: a changed instance that was up is changing until its first result") {
    const TimePoint now{1s};
    LocalInstances instances(1);
    Spec web{.name = {"web"}, .port = 80, .checks = {CheckSpec()}};
    instances.configure(now, {web});
    CHECK_FALSE(instances.offers().front().is_changing);
    const bool was_up = GENERATE(false, true);
    instances.finish(now, instances.start_next(now)->ticket, CheckResult{was_up});
    for (int reload = 0; reload < 2; ++reload) {
        ++web.port;
        instances.configure(now, {web});
        CHECK(instances.offers().front().is_changing == was_up);
    }
    const bool passes = GENERATE(false, true);
    instances.finish(now, instances.start_next(now)->ticket, CheckResult{passes});
    CHECK(instances.offers() == std::vector{web.offer(passes)});
}

TEST_CASE("LocalInstances: a drain or a time limit ends the wait for a first result") {
    const TimePoint now{1s};
    const auto [kind, limit] = GENERATE(table<CheckKind, Duration>(
        {{CheckKind::Ttl, max_change_time}, {CheckKind::Attached, reattach_grace}}));
    LocalInstances instances(1);
    Spec web{.name = {"web"}, .port = 80};
    instances.configure(now, {web});
    web.checks = {{.kind = kind, .ttl = 1h}};
    instances.configure(now, {web});
    ++web.port;
    instances.configure(now + 1s, {web});
    REQUIRE(instances.offers().front().is_changing);
    REQUIRE(instances.next_deadline() == now + limit);

    const std::uint64_t revision = instances.revision();
    if (GENERATE(false, true))
        REQUIRE(instances.drain(web.name, true));
    else
        instances.expire(now + limit);
    CHECK_FALSE(instances.offers().front().is_changing);
    CHECK(instances.revision() != revision);
}

TEST_CASE(
    "LocalInstances: a host name keeps its address and its checks through a reload and a restart") {
    const TimePoint now{1s};
    Spec spec{.name = {"db"},
              .port = 1,
              .address = unresolved_address(),
              .description = {.host = "db.test"},
              .checks = {{.kind = CheckKind::Ttl, .ttl = 1h}}};
    LocalInstances instances(1);
    instances.configure(now, {spec});
    REQUIRE(instances.report(now, {"db"}, {true}));
    CHECK(summary_of(instances) == "db=1/up/0/192.0.0.8");
    instances.readdress("db.test", *Endpoint::parse("10.0.0.7", 0));
    CHECK(instances.configure(now, {spec}).empty());
    CHECK(summary_of(instances) == "db=1/up/1/10.0.0.7");

    const auto restarted = [&] {
        LocalInstances next(2);
        next.configure(now, {spec});
        next.restore(now, {.instances = instances.save()}, /*has_left=*/false);
        return summary_of(next);
    };
    CHECK(restarted() == "db=1/up/1/10.0.0.7");
    spec.description.host = "other.test";
    CHECK(restarted() == "db=1/down/0/192.0.0.8");
}

TEST_CASE("LocalInstances: a failing TTL check that a client adds counts at once") {
    const TimePoint now{1s};
    Spec spec{.name = {"vault"}, .port = 1, .registered = true};
    LocalInstances instances(1);
    REQUIRE(instances.set_registered(now, {spec}));
    for (const char* const id : {"first", "replacement"}) {
        spec.checks = {{.id = id, .kind = CheckKind::Ttl, .ttl = 1h}};
        REQUIRE(instances.set_registered(now, {spec}));
        CHECK_FALSE(instances.offers().at(0).tag.up);
        CHECK_FALSE(instances.offers().at(0).is_changing);
        REQUIRE(instances.report(now, {"vault"}, {true}));
    }
}
