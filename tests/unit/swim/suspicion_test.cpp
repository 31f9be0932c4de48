#include "swim/suspicion.h"

#include <catch2/catch.hpp>

#include "swim/awareness.h"

using namespace muster;
using namespace muster::swim;
using namespace std::chrono_literals;

namespace {

const TimePoint start{1000s};
const Suspicion::Limits limits{2, 4s, 24s};

}  // namespace

TEST_CASE("Suspicion: starts at the maximum timeout, and each confirmation shortens it") {
    Suspicion suspicion(start, limits, "a");
    CHECK(suspicion.deadline() - start == 24s);
    CHECK(suspicion.confirm("b"));
    CHECK(suspicion.deadline() - start == 11381ms);
    CHECK(suspicion.confirm("c"));
    CHECK(suspicion.deadline() - start == 4s);
}

TEST_CASE("Suspicion: each reporter counts only once") {
    Suspicion suspicion(start, limits, "a");
    CHECK_FALSE(suspicion.confirm("a"));
    CHECK(suspicion.confirm("b"));
    CHECK_FALSE(suspicion.confirm("b"));
    CHECK(suspicion.deadline() - start == 11381ms);
}

TEST_CASE("Suspicion: ignores confirmations beyond the expected number") {
    Suspicion suspicion(start, limits, "a");
    CHECK(suspicion.confirm("b"));
    CHECK(suspicion.confirm("c"));
    CHECK_FALSE(suspicion.confirm("d"));
    CHECK(suspicion.reporters() == std::vector<Bytes>{"a", "b", "c"});
}

TEST_CASE("Suspicion: uses the minimum timeout if no member can confirm") {
    Suspicion suspicion(start, {0, 4s, 24s}, "a");
    CHECK(suspicion.deadline() - start == 4s);
    CHECK_FALSE(suspicion.confirm("b"));
}

TEST_CASE("Suspicion: can be extended, and is unconfirmed until a second member reports it") {
    Suspicion suspicion(start, limits, "a");
    CHECK(suspicion.unconfirmed());
    suspicion.extend(start + 25s);
    CHECK(suspicion.deadline() == start + 25s);
    suspicion.extend(start + 26s);
    CHECK(suspicion.deadline() == start + 26s);
    CHECK(suspicion.confirm("b"));
    CHECK_FALSE(suspicion.unconfirmed());
    // A suspicion that expects no confirmations is never unconfirmed.
    CHECK_FALSE(Suspicion(start, {0, 4s, 24s}, "a").unconfirmed());
}

TEST_CASE("Suspicion: postpone applies once and never shortens the timeout") {
    Suspicion suspicion(start, {0, 4s, 24s}, "a");
    suspicion.postpone(start + 6s);
    CHECK(suspicion.deadline() == start + 6s);
    suspicion.postpone(start + 9s);
    CHECK(suspicion.deadline() == start + 6s);

    Suspicion other(start, {0, 4s, 24s}, "a");
    other.postpone(start + 1s);
    CHECK(other.deadline() == start + 4s);
}

TEST_CASE("Awareness: the score stays in range and scales the interval") {
    Awareness awareness(8);
    awareness.apply(-1);
    CHECK(awareness.score() == 0);
    CHECK(awareness.scale(1s) == 1s);
    awareness.apply(3);
    CHECK(awareness.scale(1s) == 4s);
    awareness.apply(100);
    CHECK(awareness.score() == 7);
    CHECK(awareness.scale(500ms) == 4s);
}
