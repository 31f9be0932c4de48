// Which members are held out, and for how long.
#include "agent/core/cluster/hold_out/flap_damper.h"

#include <catch2/catch.hpp>

#include "swim/base/random.h"
#include "tests/unit/cluster/support.h"
#include "tests/unit/cluster/vectors.h"

using namespace muster;
using namespace muster::cluster;
using namespace muster::cluster::test;

namespace {

constexpr std::size_t cluster_size = 50;
constexpr Duration first_hold = 10s;

// Wraps a FlapDamper and checks its invariants.
struct DamperFixture {
    void fail(Duration when, BytesView name, LamportTime ltime = 5) {
        damper.failed(at(when), name, ltime, circumstances);
    }
    // The member fails and returns at once. Returns true if it is then held.
    bool flap(Duration when, BytesView name, LamportTime ltime = 5) {
        fail(when, name);
        return rejoin(when, name, ltime);
    }
    void hold(Duration when, BytesView name) {
        REQUIRE_FALSE(flap(when, name));
        REQUIRE(flap(when, name));
    }
    bool rejoin(Duration when, BytesView name, LamportTime ltime = 5, bool rose = true) {
        const bool held = damper.returned(at(when), name, {ltime, rose});
        damper.check();
        return held;
    }
    std::vector<Bytes> pass(Duration when) {
        std::vector<Bytes> released;
        damper.tick(at(when), released);
        damper.check();
        return released;
    }
    // Checks that the member is released exactly at `when`.
    void check_released_at(Duration when, const Bytes& name) {
        CHECK(damper.remaining(at(when - 1s), name) == Duration(1s));
        CHECK(pass(when - 1ns).empty());
        CHECK(damper.held(name));
        CHECK(pass(when) == std::vector<Bytes>{name});
        CHECK_FALSE(damper.held(name));
    }

    FlapDamper damper{first_hold};
    Circumstances circumstances{.members = cluster_size};
};

}  // namespace

TEST_CASE("FlapDamper: only a failure on probation is held") {
    const bool on_probation = GENERATE(true, false);
    DamperFixture fixture;
    CHECK_FALSE(fixture.flap(100s, "b"));
    const Duration second = 100s + min_probation - (on_probation ? 1s : 0s);
    CHECK(fixture.pass(second).empty());
    CHECK(fixture.damper.recoveries() == (on_probation ? 0 : 1));
    CHECK(fixture.flap(second, "b") == on_probation);
}

TEST_CASE("FlapDamper: a hold outlasts the time between failures, up to 50 s") {
    const auto [uptime, hold] =
        GENERATE(table<Duration, Duration>({{1s, first_hold}, {25s, 25s}, {70s, 50s}}));
    DamperFixture fixture;
    Duration now = 0s;
    REQUIRE_FALSE(fixture.flap(now, "b"));
    for (int i = 0; i < 20; ++i) {
        fixture.damper.suspected("b");
        now += uptime;
        REQUIRE(fixture.flap(now, "b"));
    }
    fixture.check_released_at(now + hold, "b");
    CHECK(fixture.damper.next_deadline() == never);
}

TEST_CASE("FlapDamper: failures of a fifth of the members, and at least two, do not count") {
    const auto [members, failing, held] = GENERATE(table<std::size_t, int, bool>(
        {{3, 1, true}, {3, 2, false}, {10, 2, false}, {50, 9, true}, {50, 10, false}}));
    DamperFixture fixture;
    fixture.circumstances.members = members;
    for (const Duration start : {0s, 30s}) {
        for (int i = 0; i < failing; ++i)
            fixture.fail(start + 1s * i, std::to_string(i));
        for (int i = 0; i < failing; ++i)
            CHECK(fixture.rejoin(start + 20s, std::to_string(i)) == (held && start > 0s));
    }
}

TEST_CASE("FlapDamper: a member that failed long ago does not excuse another") {
    DamperFixture fixture;
    fixture.circumstances.members = 4;
    fixture.fail(0s, "dead");
    fixture.hold(2min, "b");
}

TEST_CASE("FlapDamper: a probation ends during a long outage of the network") {
    FlapDamper damper(30s);
    damper.failed(at(0s), "b", 0, {.members = 5});
    REQUIRE_FALSE(damper.returned(at(10s), "b", {}));
    damper.failed(at(20s), "b", 0, {.members = 5, .suspects = 3});
    REQUIRE_FALSE(damper.returned(at(300s), "b", {}));
    damper.failed(at(310s), "b", 0, {.members = 5});
    CHECK_FALSE(damper.returned(at(320s), "b", {}));
}

TEST_CASE("FlapDamper: an impaired observer holds no member") {
    DamperFixture fixture;
    fixture.circumstances.observer_impaired = true;
    for (int i = 0; i < 10; ++i)
        CHECK_FALSE(fixture.flap(1s * i, "b"));
    CHECK_FALSE(fixture.damper.hold_degraded(at(10s), "b", 5, fixture.circumstances));
}

TEST_CASE("FlapDamper: a release that overtakes the member's return ends the hold") {
    DamperFixture fixture;
    fixture.hold(0s, "b");
    fixture.fail(1s, "b");
    CHECK_FALSE(fixture.damper.release("b"));
    CHECK_FALSE(fixture.rejoin(2s, "b"));
}

TEST_CASE("FlapDamper: a member with no recorded failure is never held") {
    DamperFixture fixture;
    CHECK_FALSE(fixture.rejoin(1s, "b"));
    fixture.damper.suspected("b");
    fixture.damper.incarnation_rose(at(2s), "b", /*tags_changed=*/false, cluster_size);
    CHECK_FALSE(fixture.rejoin(3s, "b"));
    fixture.fail(3s, "b");
    fixture.damper.forget("b");  // the member turns out to have left
    CHECK_FALSE(fixture.rejoin(4s, "b"));
    CHECK_FALSE(fixture.damper.held("b"));
}

TEST_CASE("FlapDamper: a suspicion stops the timer, and a refutation restarts it") {
    DamperFixture fixture;
    fixture.hold(100s, "b");
    SECTION("after a suspicion") {
        fixture.damper.suspected("b");
        CHECK(fixture.damper.next_deadline() == never);
        CHECK(fixture.damper.remaining(at(105s), "b") == Duration(10s));
        CHECK(fixture.pass(200s).empty());
        fixture.damper.incarnation_rose(at(200s), "b", /*tags_changed=*/GENERATE(false, true),
                                        cluster_size);
        fixture.check_released_at(210s, "b");
    }
    SECTION("without a suspicion") {
        fixture.damper.incarnation_rose(at(109s), "b", /*tags_changed=*/false, cluster_size);
        fixture.check_released_at(119s, "b");
    }
    SECTION("after another failure") {
        fixture.fail(105s, "b");
        CHECK_FALSE(fixture.damper.held("b"));
        CHECK(fixture.damper.next_deadline() == never);
        REQUIRE(fixture.rejoin(130s, "b"));
        fixture.check_released_at(140s, "b");
    }
}

TEST_CASE("FlapDamper: a restart is held only if it is the fourth in ten minutes") {
    DamperFixture fixture;
    for (const LamportTime life : {6U, 7U, 8U})
        CHECK_FALSE(fixture.flap(Duration(1min) * life, "b", life));
    fixture.fail(14min, "b", 8);
    // SWIM reports the return before the join intent arrives. The member is held in between.
    SECTION("the fourth restart stays held") {
        REQUIRE(fixture.rejoin(15min, "b", 8));
        CHECK_FALSE(fixture.damper.joined(at(15min), "b", 9));
        CHECK(fixture.damper.held("b"));
        CHECK_FALSE(fixture.damper.joined(at(15min), "b", 10));
        CHECK_FALSE(fixture.pass(20min).empty());
    }
    SECTION("restarts older than ten minutes do not count") {
        REQUIRE(fixture.rejoin(16min - 1s, "b", 8));
        CHECK(fixture.damper.joined(at(16min), "b", 9));
        CHECK_FALSE(fixture.damper.held("b"));
        CHECK(fixture.damper.next_deadline() == never);
    }
    SECTION("an address change counts as a restart regardless of the intent") {
        CHECK_FALSE(fixture.damper.returned(at(16min), "b", {7, true, /*moved=*/true}));
        fixture.fail(16min, "b", 8);
        CHECK_FALSE(fixture.damper.returned(at(17min), "b", {7, true, /*moved=*/true}));
        fixture.fail(16min, "b", 8);
        CHECK_FALSE(fixture.damper.returned(at(18min), "b", {7, true, /*moved=*/true}));
        fixture.fail(16min, "b", 8);
        CHECK(fixture.damper.returned(at(19min), "b", {7, true, /*moved=*/true}));
    }
    SECTION("a stale intent is not a restart") {
        REQUIRE(fixture.rejoin(16min - 1s, "b", 7));
        CHECK_FALSE(fixture.damper.joined(at(16min), "b", 8));
        CHECK(fixture.damper.held("b"));
    }
}

TEST_CASE("FlapDamper: holds fewer than a fifth of the members as degraded") {
    FlapDamper damper{first_hold};
    for (int i = 0; i < 9; ++i)
        CHECK(damper.hold_degraded(at(0s), "n" + std::to_string(i), 5, {cluster_size}));
    CHECK_FALSE(damper.hold_degraded(at(0s), "n3", 5, {cluster_size}));  // already held
    CHECK_FALSE(damper.hold_degraded(at(0s), "n9", 5, {cluster_size}));
    CHECK_FALSE(damper.held("n9"));
    std::vector<Bytes> released;
    damper.tick(at(first_hold), released);
    CHECK(released.size() == 9);
    CHECK(damper.hold_degraded(at(first_hold), "n9", 5, {cluster_size}));
    damper.check();
}

TEST_CASE("FlapDamper: blames the network if half of the members keep refuting") {
    const int restless = GENERATE(24, 25);  // of fifty
    const bool network = restless == 25;
    DamperFixture fixture;
    const auto all_refute = [&](Duration when) {
        for (int i = 0; i < restless; ++i) {
            fixture.damper.incarnation_rose(at(when), "n" + std::to_string(i),
                                            /*tags_changed=*/false, cluster_size);
        }
    };
    REQUIRE(fixture.damper.hold_degraded(at(1s), "n3", 5, {cluster_size}));
    for (const Duration when : {2s, 3s, 4s, 5s})
        all_refute(when);
    // If the network is at fault, refutations neither extend a hold nor start one.
    CHECK(fixture.damper.remaining(at(5s), "n3") == (network ? first_hold - 4s : first_hold));
    CHECK(fixture.damper.hold_degraded(at(6s), "n9", 5, {cluster_size}) == !network);
    fixture.damper.check();
    // Refutations count until the end of the following minute.
    CHECK(fixture.damper.hold_degraded(at(119s), "n8", 5, {cluster_size}) == !network);
    CHECK(fixture.damper.hold_degraded(at(120s), "n7", 5, {cluster_size}));
    fixture.damper.check();
}

TEST_CASE("FlapDamper: an imported hold starts when its member appears") {
    DamperFixture fixture;
    fixture.damper.import_hold(at(0s), "b", 7s, 5);
    CHECK_FALSE(fixture.damper.held("b"));
    SECTION("the member appears soon") {
        REQUIRE(fixture.rejoin(1s, "b"));
        fixture.check_released_at(8s, "b");
    }
    SECTION("the member has restarted") {
        CHECK_FALSE(fixture.rejoin(1s, "b", 6));
    }
    SECTION("the member appears too late") {
        CHECK_FALSE(fixture.rejoin(601s, "b"));
    }
    SECTION("the hold applies only once") {
        REQUIRE(fixture.rejoin(1s, "b"));
        fixture.pass(8s);
        CHECK_FALSE(fixture.rejoin(9s, "b"));
    }
    SECTION("the hold is capped at ten minutes") {
        fixture.damper.import_hold(at(0s), "b", 100h, 5);
        REQUIRE(fixture.rejoin(1s, "b"));
        fixture.check_released_at(601s, "b");
    }
    SECTION("a negative duration is ignored") {
        fixture.damper.import_hold(at(0s), "b", -1s, 5);
        CHECK_FALSE(fixture.rejoin(1s, "b"));
    }
}

TEST_CASE("FlapDamper: sweep removes expired records") {
    DamperFixture fixture;
    fixture.damper.incarnation_rose(at(0s), "restless", /*tags_changed=*/false, cluster_size);
    fixture.damper.incarnation_rose(at(0s), "other tags", /*tags_changed=*/true, cluster_size);
    fixture.damper.import_hold(at(0s), "expected", 5s, 1);
    fixture.fail(0s, "failed");
    fixture.hold(0s, "held");
    CHECK(fixture.damper.record_count() == 4);
    fixture.pass(10s);
    fixture.damper.sweep(at(59s));
    CHECK(fixture.damper.record_count() == 3);
    fixture.damper.sweep(at(10min - 1ns));
    CHECK(fixture.damper.record_count() == 2);
    fixture.damper.sweep(at(10min + 1ns));
    CHECK(fixture.damper.record_count() == 1);  // the failed one, until it is reaped
    fixture.damper.forget("failed");
    CHECK(fixture.damper.record_count() == 0);
}

TEST_CASE("FlapDamper: holds are encoded as names and milliseconds") {
    DamperFixture fixture;
    fixture.hold(0s, "b");
    fixture.hold(1s, "a");
    fixture.damper.suspected("a");
    Bytes bytes;
    PushPull state;
    state.held = fixture.damper.export_holds(at(2500us));
    encode(state, bytes);
    CHECK(bytes.contains("MusterHeld" + from_hex("82a161cd2710a162cd270e")));

    swim::Scratch scratch;
    const Result<PushPull> decoded = decode_push_pull(bytes, scratch);
    REQUIRE(decoded);
    const std::vector<HeldTime>& held = decoded->held;
    REQUIRE(held.size() == 2);
    CHECK(held[0].name == "a");
    CHECK(held[0].remaining == 10s);
    CHECK(held[1].name == "b");
    CHECK(held[1].remaining == 9998ms);
}

TEST_CASE("decode_push_pull: rejects malformed holds and caps holds at ten minutes") {
    struct Case {
        Bytes bytes;
        bool read;
        std::string reason;
    };
    const auto given = GENERATE(values<Case>({
        {from_hex("c0"), true, ""},
        {from_hex("81a162cfffffffffffffffff"), true, ""},
        {from_hex("9101"), false, ""},
        {from_hex("81a162ff"), false, ""},
        {from_hex("81a162"), false, ""},
        {from_hex("dfffffffff"), false, "expected at most 65536 entries, found 4294967295"},
    }));
    swim::Scratch scratch;
    const Bytes message = "\x02\x81\xaaMusterHeld" + given.bytes;
    const Result<PushPull> state = decode_push_pull(message, scratch);
    REQUIRE(state.has_value() == given.read);
    if (!state) {
        CHECK(
            state.error().text.starts_with("push/pull message, field MusterHeld: " + given.reason));
    } else if (!state->held.empty()) {
        CHECK(state->held.front().remaining == max_hold_time);
    }
}

TEST_CASE("FlapDamper: invariants hold under random operations") {
    const auto seed = GENERATE(range(1U, 21U));
    CAPTURE(seed);
    Random random(seed);
    FlapDamper damper{first_hold};
    Duration now{};
    std::vector<Bytes> released;
    for (int step = 0; step < 600; ++step) {
        now += random.below(Duration(4s));
        const Bytes name = "n" + std::to_string(random.below(std::uint64_t{8}));
        switch (random.below(std::uint64_t{8})) {
            case 0:
                damper.failed(at(now), name, random.below(std::uint64_t{20}), {cluster_size});
                break;
            case 1:
            case 2:
                damper.returned(at(now), name,
                                {random.below(std::uint64_t{20}), random.chance(0.5)});
                break;
            case 3:
                damper.incarnation_rose(at(now), name, random.chance(0.3), cluster_size);
                break;
            case 4:
                damper.suspected(name);
                break;
            case 5:
                damper.joined(at(now), name, random.below(std::uint64_t{30}));
                break;
            case 6:
                damper.import_hold(at(now), name, 9s, 3);
                break;
            default:
                random.chance(0.2) ? damper.forget(name) : damper.sweep(at(now));
                break;
        }
        damper.check();
        released.clear();
        damper.tick(at(now), released);
        damper.check();
        for (const Bytes& each : released)
            CHECK_FALSE(damper.held(each));
        for (const FlapDamper::HoldOut& hold : damper.list(at(now))) {
            CHECK(hold.remaining <= max_hold_time);
            CHECK(hold.remaining > Duration::zero());
        }
    }
}
