#include <catch2/catch.hpp>

#include "agent/features/services/local_instances.h"

using namespace muster;
using namespace muster::services;
using namespace std::chrono_literals;

namespace {

// The instance `web`, whose process is attached.
struct DampingFixture {
    void restart(bool planned = false) {
        instances.detach(now, ticket, planned);
        ticket = *instances.attach(now, {"web"}, {80});
    }
    // Restarts the process, and returns how long the instance stays down.
    Duration downtime(bool planned = false) {
        restart(planned);
        const TimePoint begin = now;
        if (!is_up()) {
            now = instances.next_deadline();
            instances.expire(now);
        }
        REQUIRE(is_up());
        return now - begin;
    }
    void damp() {
        for (int i = 0; i < 3; ++i)
            restart();
        REQUIRE(instances.withholds_any());
    }
    bool is_up() const { return instances.tags().front().up; }

    TimePoint now{100s};
    LocalInstances instances{1};
    LocalInstances::Ticket ticket = *instances.attach(now, {"web"}, {80});
};

}  // namespace

TEST_CASE("Damping: the delay starts at the third failure, doubles, and ends with stability") {
    DampingFixture f;
    for (const Duration delay : {0s, 0s, 2s, 4s, 8s, 16s, 32s, 60s, 60s}) {
        f.now += stable_period - 1ms;
        CHECK(f.downtime() == delay);
    }
    f.now += stable_period;
    CHECK(f.downtime() == 0s);
}

TEST_CASE("Damping: a planned stop never counts, and ends a delay") {
    DampingFixture f;
    f.damp();
    for (int i = 0; i < 10; ++i)
        CHECK(f.downtime(/*planned=*/true) == 0s);
    CHECK(f.downtime() == 0s);
}

TEST_CASE("Damping: a failure during the delay does not extend it") {
    DampingFixture f;
    f.damp();
    f.now += 1s;
    CHECK(f.downtime() == 1s);
}

TEST_CASE("Damping: a polled server that restarts every 42 s is not damped, unlike every 12 s") {
    const Duration period = GENERATE(42s, 12s);
    TimePoint now{100s};
    LocalInstances instances(1);
    instances.configure(now, {{.name = {"web"}, .port = 80, .checks = {CheckSpec()}}});
    bool was_withheld = false;
    for (; now < TimePoint(10min); now = instances.next_deadline()) {
        instances.expire(now);
        if (const auto run = instances.start_next(now))
            instances.finish(now, run->ticket, CheckResult{now.time_since_epoch() % period >= 6s});
        was_withheld = was_withheld || instances.withholds_any();
    }
    CHECK(was_withheld == (period == 12s));
}

TEST_CASE("Damping: a reload that replaces the instance ends its delay") {
    DampingFixture f;
    f.damp();
    f.instances.configure(f.now, {{.name = {"web"}, .port = 81}});
    CHECK(f.is_up());
}

TEST_CASE("Damping: the last instance of a service is released") {
    const bool elsewhere = GENERATE(false, true);
    const std::uint32_t sibling_weight = GENERATE(0U, 1U);
    DampingFixture f;
    f.damp();
    REQUIRE(f.instances.attach(f.now, {"web", "b"}, {81, sibling_weight}));
    REQUIRE(f.instances.attach(f.now, {"www"}, {82}));
    f.instances.release_last(f.now, [&](BytesView) { return elsewhere; });
    CHECK(f.is_up() == (!elsewhere && sibling_weight == 0));
    CHECK(f.instances.tags().back().up);
}

TEST_CASE("Damping: an instance with instance tags is offered as damped while its check passes") {
    const bool has_tags = GENERATE(false, true);
    DampingFixture f;
    Spec spec{.name = {"web"}, .port = 80, .checks = {{.kind = CheckKind::Attached}}};
    if (has_tags)
        spec.description.tags = {"primary"};
    f.instances.configure(f.now, {spec});
    f.restart();
    f.damp();
    CHECK_FALSE(f.instances.offers().front().tag.up);
    CHECK(f.instances.offers().front().damped == has_tags);
    const std::uint64_t revision = f.instances.revision();
    f.instances.detach(f.now, f.ticket);
    CHECK_FALSE(f.instances.offers().front().damped);
    CHECK(f.instances.revision() != revision);
}

TEST_CASE("Damping: a delay continues after a restart of the agent") {
    DampingFixture f;
    f.damp();
    LocalInstances next(2);
    next.restore(f.now + 1s, {.instances = f.instances.save()}, /*has_left=*/false);
    CHECK(next.tags() == f.instances.tags());
    CHECK(next.next_deadline() == f.now + min_up_delay);
}
