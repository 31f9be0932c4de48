#include "agent/services/local_instances.h"

#include <catch2/catch.hpp>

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
