// Tests the rules of sweeps and of the slowdown that need an exact order of acks. tests/sim has the
// scenarios with whole clusters.
#include "swim/sweep.h"

#include "swim/slowdown.h"
#include "tests/unit/swim/script.h"

using namespace muster;
using namespace muster::swim;
using namespace muster::swim::script;

TEST_CASE("Sweep: fails the silent members only if the others answer every ping") {
    const bool is_lossy = GENERATE(false, true);
    Script s(only_probes());
    s.add_members(10);
    unsigned pings = 0;
    for (int step = 0; step < 150; ++step) {
        s.pass(100ms);
        // Only n2 is reachable, and only once the sweep has begun.
        for (const auto& [to, ping] : s.sent_of<Ping>())
            if (to == endpoint(2) && s.swim().sweeps() > 0 && (!is_lossy || ++pings % 2 == 0))
                s.receive(Ack{ping.sequence, {}}, 2);
    }
    CHECK(s.swim().table().live() == (is_lossy ? 10 : 2));
}

TEST_CASE("Slowdown: rises only after a whole interval of late acks (S25)") {
    const Config config;
    Slowdown slowdown(config);
    const TimePoint sent{100s};
    for (unsigned i = 2; i <= 5; ++i)
        slowdown.note_ping(sent, i, endpoint(i));
    for (unsigned i = 2; i <= 4; ++i)
        slowdown.note_ack(sent + 1s, i, endpoint(i), /*peers=*/9);
    CHECK(slowdown.factor() == 1);
    CHECK(slowdown.expects_late_acks(sent + 1s));
    SECTION("the next ack is late too") {
        slowdown.note_ack(sent + 2s, 5, endpoint(5), /*peers=*/9);
        CHECK(slowdown.factor() == 5);
    }
    SECTION("it comes through a relay") {
        slowdown.note_ack(sent + 2s, 5, endpoint(6), /*peers=*/9);
        CHECK(slowdown.factor() == 1);
    }
    SECTION("a prompt ack comes first") {
        slowdown.note_ping(sent + 1s, 6, endpoint(6));
        slowdown.note_ack(sent + 1001ms, 6, endpoint(6), /*peers=*/9);
        CHECK_FALSE(slowdown.expects_late_acks(sent + 1001ms));
        slowdown.note_ack(sent + 2s, 5, endpoint(5), /*peers=*/9);
        CHECK(slowdown.factor() == 1);
    }
}
