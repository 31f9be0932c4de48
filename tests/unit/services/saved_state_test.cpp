#include <catch2/catch.hpp>

#include "agent/features/services/local_instances.h"

using namespace muster;
using namespace muster::services;
using namespace std::chrono_literals;

namespace {

// One declared instance, which passed its check just before the agent stopped.
struct RestartFixture {
    explicit RestartFixture(CheckKind kind)
        : spec{.name = {"web"}, .port = 80, .checks = {{.kind = kind, .ttl = 10s}}} {
        instances.configure(now, {spec});
        if (is_polled(kind))
            poll(true);
        else if (kind == CheckKind::Ttl)
            REQUIRE(instances.report(now, {"web"}, {true}));
        else
            REQUIRE(instances.attach(now, {"web"}, {0}));
    }
    void poll(bool passes) {
        now = std::max(now, instances.next_deadline());
        instances.finish(now, instances.start_next(now)->ticket, CheckResult{passes});
    }
    void restart(Duration downtime) {
        const SavedState saved{.stopped_at = crashes ? std::nullopt : std::optional(now),
                               .instances = instances.save()};
        now += downtime;
        instances = LocalInstances(2);
        instances.configure(now, {spec});
        instances.restore(now, saved, leaves);
    }
    bool is_up() const { return instances.tags().front().up; }

    Spec spec;
    bool crashes = false;
    bool leaves = false;
    TimePoint now{100s};
    LocalInstances instances{1};
};

}  // namespace

TEST_CASE("SavedState: every kind of check keeps its state while that is current") {
    using enum CheckKind;
    RestartFixture f(GENERATE(CheckKind::Tcp, CheckKind::Http, CheckKind::Command, CheckKind::Ttl,
                              CheckKind::Attached));
    SECTION("after a restart or a crash") {
        f.crashes = GENERATE(false, true);
        f.restart(5s);
        CHECK(f.is_up());
    }
    SECTION("but not after a long stop") {
        f.restart(max_restart_time + 1s);
        CHECK_FALSE(f.is_up());
    }
    SECTION("after a leave, only until the next result is due") {
        f.leaves = true;
        f.restart(1s);
        CHECK(f.is_up() == (f.spec.checks[0].kind != Attached));
        f.restart(2s);
        CHECK(f.is_up() == (f.spec.checks[0].kind == Ttl));
    }
    SECTION("but not for another port") {
        f.spec.port = 81;
        f.restart(1s);
        CHECK_FALSE(f.is_up());
    }
    SECTION("but not for another kind of check") {
        f.spec.checks[0].kind = f.spec.checks[0].kind == Tcp ? Http : Tcp;
        f.restart(1s);
        CHECK_FALSE(f.is_up());
    }
    SECTION("but not if the clock has restarted") {
        f.restart(-50s);
        CHECK_FALSE(f.is_up());
    }
}

TEST_CASE("SavedState: `fall` still applies, unless the saved result is old") {
    const Duration downtime = GENERATE(1s, 3600s);
    RestartFixture f(CheckKind::Tcp);
    f.crashes = true;
    f.restart(downtime);
    CHECK(f.instances.next_deadline() == f.now);
    f.poll(false);
    CHECK(f.is_up() == (downtime == 1s));
    f.poll(false);
    f.restart(1s);
    CHECK_FALSE(f.is_up());
}

TEST_CASE("SavedState: restarts do not extend a TTL") {
    RestartFixture f(CheckKind::Ttl);
    f.restart(3s);
    f.restart(3s);
    CHECK(f.instances.next_deadline() == f.now + 4s);
    f.instances.expire(f.now + 4s);
    CHECK_FALSE(f.is_up());
}

TEST_CASE("SavedState: an attached instance stays up only if a process attaches in time") {
    RestartFixture f(CheckKind::Attached);
    REQUIRE(f.instances.attach(f.now, {"web", "gone"}, {81}));
    REQUIRE(f.instances.attach(f.now, {"web", "moved"}, {82, 5}));
    const std::vector<ServiceTag> before = f.instances.tags();
    f.restart(1s);
    f.instances.configure(f.now, {f.spec});
    CHECK(f.instances.tags() == before);
    CHECK(f.instances.next_deadline() == f.now + reattach_grace);
    REQUIRE(f.instances.attach(f.now, {"web", "moved"}, {83}));
    f.instances.expire(f.now + reattach_grace);
    CHECK(f.instances.tags() ==
          std::vector<ServiceTag>{{{"web"}, 80, false}, {{"web", "moved"}, 83, true}});
}

TEST_CASE("SavedState: an instance that is no longer declared is not restored") {
    RestartFixture f(CheckKind::Attached);
    f.spec.name = {"db"};
    f.restart(1s);
    CHECK(f.instances.tags() == std::vector<ServiceTag>{{{"db"}, 80, false}});
}

TEST_CASE("SavedState: the tags of an older version restore its instances") {
    const cluster::Tags tags{{"muster.svc", "3f"},
                             {"svc.hand", "1/up"},
                             {"svc.job", "2/up"},
                             {"svc.run", "3/up"},
                             {"svc.web", "4/down"}};
    CHECK(counter_from_tags(tags) == 0x3f);
    CHECK_FALSE(counter_from_tags({{"muster.svc", "100"}}));
    CHECK(instances_from_tags({{"svc.hand", "1/up"}}, {}).empty());
    const TimePoint now{100s};
    LocalInstances instances(1);
    instances.configure(
        now, {{.name = {"job"}, .port = 2, .checks = {{.kind = CheckKind::Ttl, .ttl = 1s}}},
              {.name = {"web"}, .port = 4, .checks = {CheckSpec()}}});
    instances.restore(now, {.instances = instances_from_tags(tags, {{"svc.hand", "1/up"}})},
                      /*has_left=*/false);
    CHECK(instances.tags() ==
          std::vector<ServiceTag>{{{"job"}, 2, true}, {{"run"}, 3, true}, {{"web"}, 4, false}});
}

TEST_CASE("is_same_boot: tolerates drift, and detects a reboot") {
    CHECK(is_same_boot({1000h, 1h}, {1024h + 10s, 25h}));
    CHECK_FALSE(is_same_boot({1000h, 1h}, {1000h + 1min, 30s}));
    CHECK_FALSE(is_same_boot({1000h, 10s}, {1024h + 5s, 24h}));
    CHECK_FALSE(is_same_boot({1000h, 10s}, {1000h + 5s, 30s}));
}

TEST_CASE("SavedState: a reboot does not repeat a check's initial pass") {
    const TimePoint now{100s};
    const CheckKind kind = GENERATE(CheckKind::Ttl, CheckKind::Http);
    const Spec spec{
        .name = {"web"}, .port = 80, .checks = {{.kind = kind, .ttl = 1h, .starts_passing = true}}};
    LocalInstances instances(1);
    REQUIRE(instances.set_registered(now, {spec}));
    CHECK(instances.tags().front().up);
    instances.restore(now, {}, /*has_left=*/false);
    CHECK_FALSE(instances.tags().front().up);
}
