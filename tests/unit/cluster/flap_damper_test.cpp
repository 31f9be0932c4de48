// Which members are held out, and for how long.
#include "agent/cluster/flap_damper.h"

#include <catch2/catch.hpp>

#include "swim/base/random.h"
#include "tests/unit/cluster/support.h"
#include "tests/unit/cluster/vectors.h"

using namespace muster;
using namespace muster::cluster;
using namespace muster::cluster::test;

namespace {

constexpr std::size_t crowd = 50;
constexpr Duration first_hold = 10s;

// Holds with the words of a test.
struct Watched {
    void fail(Duration when, BytesView name, LamportTime ltime = 5) {
        holds.failed(at(when), name, ltime, circumstances);
    }
    // The member fails and returns at once. Returns true if it is then held.
    bool flap(Duration when, BytesView name, LamportTime ltime = 5) {
        fail(when, name);
        return back(when, name, ltime);
    }
    void hold(Duration when, BytesView name) {
        REQUIRE_FALSE(flap(when, name));
        REQUIRE(flap(when, name));
    }
    bool back(Duration when, BytesView name, LamportTime ltime = 5, bool rose = true) {
        const bool held = holds.returned(at(when), name, {ltime, rose});
        holds.check();
        return held;
    }
    std::vector<Bytes> pass(Duration when) {
        std::vector<Bytes> released;
        holds.tick(at(when), released);
        holds.check();
        return released;
    }
    // Held until a nanosecond before that time, and not longer.
    void check_released_at(Duration when, const Bytes& name) {
        CHECK(holds.remaining(at(when - 1s), name) == Duration(1s));
        CHECK(pass(when - 1ns).empty());
        CHECK(holds.held(name));
        CHECK(pass(when) == std::vector<Bytes>{name});
        CHECK_FALSE(holds.held(name));
    }

    FlapDamper holds{first_hold};
    Circumstances circumstances{.members = crowd};
};

}  // namespace

TEST_CASE("FlapDamper: only a failure on probation is held") {
    const bool on_probation = GENERATE(true, false);
    Watched watched;
    CHECK_FALSE(watched.flap(100s, "b"));
    const Duration second = 100s + min_probation - (on_probation ? 1s : 0s);
    CHECK(watched.pass(second).empty());
    CHECK(watched.holds.recoveries() == (on_probation ? 0 : 1));
    CHECK(watched.flap(second, "b") == on_probation);
}

TEST_CASE("FlapDamper: a hold outlasts the time between failures, up to 50 s") {
    const auto [uptime, hold] =
        GENERATE(table<Duration, Duration>({{1s, first_hold}, {25s, 25s}, {70s, 50s}}));
    Watched watched;
    Duration now = 0s;
    REQUIRE_FALSE(watched.flap(now, "b"));
    for (int i = 0; i < 20; ++i) {
        watched.holds.suspected("b");
        now += uptime;
        REQUIRE(watched.flap(now, "b"));
    }
    watched.check_released_at(now + hold, "b");
    CHECK(watched.holds.next_deadline() == never);
}

TEST_CASE("FlapDamper: failures of a fifth of the members, and at least two, do not count") {
    const auto [members, failing, held] = GENERATE(table<std::size_t, int, bool>(
        {{3, 1, true}, {3, 2, false}, {10, 2, false}, {50, 9, true}, {50, 10, false}}));
    Watched watched;
    watched.circumstances.members = members;
    for (const Duration start : {0s, 30s}) {
        for (int i = 0; i < failing; ++i) {
            watched.fail(start + 1s * i, std::to_string(i));
        }
        for (int i = 0; i < failing; ++i) {
            CHECK(watched.back(start + 20s, std::to_string(i)) == (held && start > 0s));
        }
    }
}

TEST_CASE("FlapDamper: a member that failed long ago does not excuse another") {
    Watched watched;
    watched.circumstances.members = 4;
    watched.fail(0s, "dead");
    watched.hold(2min, "b");
}

TEST_CASE("FlapDamper: an impaired observer holds no member") {
    Watched watched;
    watched.circumstances.observer_impaired = true;
    for (int i = 0; i < 10; ++i) {
        CHECK_FALSE(watched.flap(1s * i, "b"));
    }
    CHECK_FALSE(watched.holds.hold_degraded(at(10s), "b", 5, watched.circumstances));
}

TEST_CASE("FlapDamper: a release that overtakes the member's return ends the hold") {
    Watched watched;
    watched.hold(0s, "b");
    watched.fail(1s, "b");
    CHECK_FALSE(watched.holds.release("b"));
    CHECK_FALSE(watched.back(2s, "b"));
}

TEST_CASE("who never failed here is never held") {
    Watched watched;
    CHECK_FALSE(watched.back(1s, "b"));
    watched.holds.suspected("b");
    watched.holds.incarnation_rose(at(2s), "b", /*tags_changed=*/false, crowd);
    CHECK_FALSE(watched.back(3s, "b"));
    watched.fail(3s, "b");
    watched.holds.forget("b");  // it has left, after all
    CHECK_FALSE(watched.back(4s, "b"));
    CHECK_FALSE(watched.holds.held("b"));
}

TEST_CASE("FlapDamper: a suspicion stops the timer, and a refutation restarts it") {
    Watched watched;
    watched.hold(100s, "b");
    SECTION("after a suspicion") {
        watched.holds.suspected("b");
        CHECK(watched.holds.next_deadline() == never);
        CHECK(watched.holds.remaining(at(105s), "b") == Duration(10s));
        CHECK(watched.pass(200s).empty());
        watched.holds.incarnation_rose(at(200s), "b", /*tags_changed=*/GENERATE(false, true),
                                       crowd);
        watched.check_released_at(210s, "b");
    }
    SECTION("without a suspicion") {
        watched.holds.incarnation_rose(at(109s), "b", /*tags_changed=*/false, crowd);
        watched.check_released_at(119s, "b");
    }
    SECTION("after another failure") {
        watched.fail(105s, "b");
        CHECK_FALSE(watched.holds.held("b"));
        CHECK(watched.holds.next_deadline() == never);
        REQUIRE(watched.back(130s, "b"));
        watched.check_released_at(140s, "b");
    }
}

TEST_CASE("a new life is not held, but for the fourth in ten minutes") {
    Watched watched;
    for (const LamportTime life : {6U, 7U, 8U}) {
        CHECK_FALSE(watched.flap(Duration(1min) * life, "b", life));
    }
    watched.fail(14min, "b", 8);
    // The wire knows of it before its join intent is heard: held, until that is.
    SECTION("the fourth") {
        REQUIRE(watched.back(15min, "b", 8));
        CHECK_FALSE(watched.holds.joined(at(15min), "b", 9));
        CHECK(watched.holds.held("b"));
        CHECK_FALSE(watched.holds.joined(at(15min), "b", 10));
        CHECK_FALSE(watched.pass(20min).empty());
    }
    SECTION("when the first three are long ago") {
        REQUIRE(watched.back(16min - 1s, "b", 8));
        CHECK(watched.holds.joined(at(16min), "b", 9));
        CHECK_FALSE(watched.holds.held("b"));
        CHECK(watched.holds.next_deadline() == never);
    }
    SECTION("another address is one, whatever it says") {
        CHECK_FALSE(watched.holds.returned(at(16min), "b", {7, true, /*moved=*/true}));
        watched.fail(16min, "b", 8);
        CHECK_FALSE(watched.holds.returned(at(17min), "b", {7, true, /*moved=*/true}));
        watched.fail(16min, "b", 8);
        CHECK_FALSE(watched.holds.returned(at(18min), "b", {7, true, /*moved=*/true}));
        watched.fail(16min, "b", 8);
        CHECK(watched.holds.returned(at(19min), "b", {7, true, /*moved=*/true}));
    }
    SECTION("an intent that is not newer is no new life") {
        REQUIRE(watched.back(16min - 1s, "b", 7));
        CHECK_FALSE(watched.holds.joined(at(16min), "b", 8));
        CHECK(watched.holds.held("b"));
    }
}

TEST_CASE("a fifth of the members is never held for being half broken") {
    FlapDamper holds{first_hold};
    for (int i = 0; i < 9; ++i) {
        CHECK(holds.hold_degraded(at(0s), "n" + std::to_string(i), 5, {crowd}));
    }
    CHECK_FALSE(holds.hold_degraded(at(0s), "n3", 5, {crowd}));  // it is already
    CHECK_FALSE(holds.hold_degraded(at(0s), "n9", 5, {crowd}));
    CHECK_FALSE(holds.held("n9"));
    std::vector<Bytes> released;
    holds.tick(at(first_hold), released);
    CHECK(released.size() == 9);
    CHECK(holds.hold_degraded(at(first_hold), "n9", 5, {crowd}));
    holds.check();
}

TEST_CASE("where half of the members must refute again and again, it is the network") {
    const int restless = GENERATE(24, 25);  // of fifty
    const bool network = restless == 25;
    Watched watched;
    const auto all_refute = [&](Duration when) {
        for (int i = 0; i < restless; ++i) {
            watched.holds.incarnation_rose(at(when), "n" + std::to_string(i),
                                           /*tags_changed=*/false, crowd);
        }
    };
    REQUIRE(watched.holds.hold_degraded(at(1s), "n3", 5, {crowd}));
    for (const Duration when : {2s, 3s, 4s, 5s}) {
        all_refute(when);
    }
    // What it refutes does not prolong its hold, and nobody is held for refuting.
    CHECK(watched.holds.remaining(at(5s), "n3") == (network ? first_hold - 4s : first_hold));
    CHECK(watched.holds.hold_degraded(at(6s), "n9", 5, {crowd}) == !network);
    watched.holds.check();
    // The minute before counts, and no other.
    CHECK(watched.holds.hold_degraded(at(119s), "n8", 5, {crowd}) == !network);
    CHECK(watched.holds.hold_degraded(at(120s), "n7", 5, {crowd}));
    watched.holds.check();
}

TEST_CASE("holds that we are told of in our own join begin when their member appears") {
    Watched watched;
    watched.holds.import_hold(at(0s), "b", 7s, 5);
    CHECK_FALSE(watched.holds.held("b"));
    SECTION("soon") {
        REQUIRE(watched.back(1s, "b"));
        watched.check_released_at(8s, "b");
    }
    SECTION("with a new life") {
        CHECK_FALSE(watched.back(1s, "b", 6));
    }
    SECTION("too late") {
        CHECK_FALSE(watched.back(601s, "b"));
    }
    SECTION("only once") {
        REQUIRE(watched.back(1s, "b"));
        watched.pass(8s);
        CHECK_FALSE(watched.back(9s, "b"));
    }
    SECTION("and never for longer than ten minutes") {
        watched.holds.import_hold(at(0s), "b", 100h, 5);
        REQUIRE(watched.back(1s, "b"));
        watched.check_released_at(601s, "b");
    }
    SECTION("no time at all is no hold") {
        watched.holds.import_hold(at(0s), "b", -1s, 5);
        CHECK_FALSE(watched.back(1s, "b"));
    }
}

TEST_CASE("what does not count any more is forgotten") {
    Watched watched;
    watched.holds.incarnation_rose(at(0s), "restless", /*tags_changed=*/false, crowd);
    watched.holds.incarnation_rose(at(0s), "other tags", /*tags_changed=*/true, crowd);
    watched.holds.import_hold(at(0s), "expected", 5s, 1);
    watched.fail(0s, "failed");
    watched.hold(0s, "held");
    CHECK(watched.holds.record_count() == 4);
    watched.pass(10s);
    watched.holds.sweep(at(59s));
    CHECK(watched.holds.record_count() == 3);
    watched.holds.sweep(at(10min - 1ns));
    CHECK(watched.holds.record_count() == 2);
    watched.holds.sweep(at(10min + 1ns));
    CHECK(watched.holds.record_count() == 1);  // the failed one, until it is reaped
    watched.holds.forget("failed");
    CHECK(watched.holds.record_count() == 0);
}

TEST_CASE("holds go over the wire as names and milliseconds") {
    Watched watched;
    watched.hold(0s, "b");
    watched.hold(1s, "a");
    watched.holds.suspected("a");
    Bytes bytes;
    write_held(watched.holds.export_holds(at(2500us)), bytes);
    CHECK(bytes == from_hex("82a161cd2710a162cd270e"));

    swim::Scratch scratch;
    swim::MsgpackReader reader(bytes, scratch);
    RecordError fault;
    std::vector<HeldTime> held;
    REQUIRE(read_held(reader, fault, held));
    REQUIRE(held.size() == 2);
    CHECK(held[0].name == "a");
    CHECK(held[0].remaining == 10s);
    CHECK(held[1].name == "b");
    CHECK(held[1].remaining == 9998ms);
}

TEST_CASE("a map of holds that is none is refused, and no hold is longer than ten minutes") {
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
    swim::MsgpackReader reader(given.bytes, scratch);
    RecordError fault;
    std::vector<HeldTime> held;
    CHECK(read_held(reader, fault, held) == given.read);
    CHECK(fault.reason == given.reason);
    if (given.read && !held.empty()) {
        CHECK(held.front().remaining == max_hold_time);
    }
}

TEST_CASE("holds keep their invariants under anything that happens") {
    const auto seed = GENERATE(range(1U, 21U));
    CAPTURE(seed);
    Random random(seed);
    FlapDamper holds{first_hold};
    Duration now{};
    std::vector<Bytes> released;
    for (int step = 0; step < 600; ++step) {
        now += random.below(Duration(4s));
        const Bytes name = "n" + std::to_string(random.below(std::uint64_t{8}));
        switch (random.below(std::uint64_t{8})) {
            case 0:
                holds.failed(at(now), name, random.below(std::uint64_t{20}), {crowd});
                break;
            case 1:
            case 2:
                holds.returned(at(now), name,
                               {random.below(std::uint64_t{20}), random.chance(0.5)});
                break;
            case 3:
                holds.incarnation_rose(at(now), name, random.chance(0.3), crowd);
                break;
            case 4:
                holds.suspected(name);
                break;
            case 5:
                holds.joined(at(now), name, random.below(std::uint64_t{30}));
                break;
            case 6:
                holds.import_hold(at(now), name, 9s, 3);
                break;
            default:
                random.chance(0.2) ? holds.forget(name) : holds.sweep(at(now));
                break;
        }
        holds.check();
        released.clear();
        holds.tick(at(now), released);
        holds.check();
        for (const Bytes& each : released) {
            CHECK_FALSE(holds.held(each));
        }
        for (const FlapDamper::Hold& hold : holds.list(at(now))) {
            CHECK(hold.remaining <= max_hold_time);
            CHECK(hold.remaining > Duration::zero());
        }
    }
}
