// Tests the rules of sweeps and of the slowdown that need an exact order of acks. tests/sim has the
// scenarios with whole clusters.
// Schedule S25 is in docs/internals/detection.md.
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

TEST_CASE("Sweep: a member that acks during the sampling gets the whole suspicion timeout") {
    const bool acks = GENERATE(false, true);
    Script s(only_probes());
    s.add_members(10);
    unsigned rounds = 0;
    Duration since_third_round{};
    for (int step = 0; step < 150 && s.swim().table().live() > 2; ++step) {
        s.pass(100ms);
        since_third_round += 100ms;
        auto pings = s.sent_of<Ping>();
        const bool is_third_round = pings.size() >= 5 && ++rounds == 3;
        for (const auto& [to, ping] : pings)
            if (to == endpoint(2) && s.swim().sweeps() > 0)
                s.receive(Ack{ping.sequence, {}}, 2);
        if (!is_third_round)
            continue;
        since_third_round = {};
        std::erase_if(pings, [](const auto& each) { return each.first == endpoint(2); });
        // The first or the last ping can be a probe.
        for (unsigned member = 3; member <= 10; ++member)
            if (acks && pings[1].first == endpoint(member))
                s.receive(Ack{pings[1].second.sequence, {}}, member);
    }
    REQUIRE(s.swim().table().live() == 2);
    CHECK((since_third_round >= 4s) == acks);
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
