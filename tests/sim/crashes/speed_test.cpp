// How long the survivors take to detect crashes (docs/internals/detection.md, "Several failures").
#include <algorithm>
#include <iomanip>
#include <iostream>

#include "tests/sim/crashes/history.h"

namespace muster::sim {
namespace {

constexpr History histories[] = {
    quiet_history,
    one_left,
    {"three left", History::Kind::Left, 3},
    {"one is leaving", History::Kind::Leaving, 1},
    one_failed,
    {"three failed", History::Kind::Failed, 3},
    {"one joined", History::Kind::Joined, 1},
    {"one failed and returned", History::Kind::Restarted, 1},
};

constexpr double max_ratio = 1.6;  // to one crash among five

struct Crash {
    History history = quiet_history;
    HostId size = 5;  // the live members, including the victims
    HostId victims = 1;
    bool is_silent = false;  // the hosts drop all packets, instead of refusing connections

    // Such a survivor cannot tell the crash from the loss of its own link.
    bool looks_like_isolation() const { return size >= 4 && victims + 1 == size; }

    // Returns the time until every survivor lists every victim as failed.
    Duration detect(std::uint64_t seed) const {
        Sim sim{seed};
        Random random(seed);
        history.play(sim, size, random);
        Hosts dead = shuffled_hosts(size, random);
        dead.resize(victims);
        for (const HostId host : dead) {
            sim.kill(host);
            sim.network().block_host(host, is_silent, is_silent);
        }
        const TimePoint start = sim.now();
        for (const HostId host : dead)
            REQUIRE(sim.run_until([&] { return sim.all_see(host, Status::Failed); }, 2min));
        return sim.now() - start;
    }

    double median_seconds() const {
        std::vector<Duration> times;
        for (const std::uint64_t seed : seeds(11))
            times.push_back(detect(seed));
        std::ranges::sort(times);
        return std::chrono::duration<double>(times[times.size() / 2]).count();
    }
};

TEST_CASE("Crashes: an earlier departure or join does not delay detection") {
    const double bound = max_ratio * Crash{}.median_seconds();
    for (const History& history : histories) {
        for (const HostId size : {2U, 3U, 4U}) {
            CAPTURE(history.name, size);
            CHECK(Crash{history, size}.median_seconds() <= bound);
        }
    }
}

TEST_CASE("Crashes: several at once are detected almost as fast as one") {
    const double bound = max_ratio * Crash{}.median_seconds();
    for (HostId size = 4; size <= 10; ++size) {
        CAPTURE(size);
        CHECK(Crash{quiet_history, size, size / 2}.median_seconds() <= bound);
    }
}

// Prints a line for each size, with the medians for 1, 2 and more victims.
TEST_CASE("Crashes: every size, number of victims and history", "[.figures]") {
    const double bound = max_ratio * Crash{}.median_seconds();
    const History history = GENERATE(from_range(std::begin(histories), std::end(histories)));
    const bool is_silent = GENERATE(false, true);
    double slowest = 0;
    for (HostId size = 2; size <= 10; ++size) {
        std::cout << history.name << (is_silent ? ", silent, " : ", killed, ") << size << ':';
        for (Crash crash{history, size, 1, is_silent}; crash.victims < size; ++crash.victims) {
            const double median = crash.median_seconds();
            std::cout << ' ' << std::fixed << std::setprecision(1) << median;
            if (!crash.looks_like_isolation())
                slowest = std::max(slowest, median);
        }
        std::cout << '\n';
    }
    CHECK(slowest <= bound);
}

}  // namespace
}  // namespace muster::sim
