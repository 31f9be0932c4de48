// The simulated disk: write results, their timing, and what survives a crash.
#include "agent/sim/disk.h"

#include <catch2/catch.hpp>
#include <set>
#include <vector>

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

struct DiskFixture {
    explicit DiskFixture(std::uint64_t seed = 1) : random(seed) {}

    void write(std::uint64_t ticket, Bytes key, Bytes value) {
        take(disk.write(now, {ticket, std::move(key), std::move(value)}, random));
    }
    void set(const DiskHealth& health) { take(disk.set_health(now, health, random)); }
    void take(Disk::Due next) { due = next ? next : due; }

    // Runs until no event is pending.
    void run() {
        while (due) {
            now = *due;
            due.reset();
            if (const auto answer = disk.advance(now, random)) {
                (answer->stored ? stored : failed).push_back(answer->ticket);
                due = answer->next;
            }
        }
    }

    Random random;
    Disk disk;
    TimePoint now{};
    Disk::Due due;
    std::vector<std::uint64_t> stored, failed;
};

using Tickets = std::vector<std::uint64_t>;

TEST_CASE("Disk: writes complete in order after a delay, and the newest value wins") {
    DiskFixture bench;
    bench.write(1, "vote", "a");
    bench.write(2, "term", "7");
    bench.write(3, "vote", "b");
    CHECK(bench.stored.empty());
    CHECK(bench.disk.records().empty());
    bench.run();
    CHECK(bench.stored == Tickets{1, 2, 3});
    CHECK(bench.failed.empty());
    CHECK(bench.disk.records() == Disk::Records{{"term", "7"}, {"vote", "b"}});
    CHECK(bench.now >= TimePoint() + 600us);
    CHECK(bench.now <= TimePoint() + 15ms);
}

TEST_CASE("Disk: a slow disk completes writes late") {
    DiskFixture bench;
    bench.set({.delay_min = 5s, .delay_mean = 5s});
    bench.write(1, "k", "v");
    bench.run();
    CHECK(bench.now == TimePoint() + 5s);
    CHECK(bench.stored == Tickets{1});
}

TEST_CASE("Disk: a full disk fails writes that do not fit, but accepts replacements that do") {
    DiskFixture bench;
    bench.set({.capacity = 8});
    bench.write(1, "a", "1234");
    bench.write(2, "b", "1234");
    bench.write(3, "a", "1234567");
    bench.write(4, "a", "12345678");
    bench.run();
    CHECK(bench.stored == Tickets{1, 3});
    CHECK(bench.failed == Tickets{2, 4});
    CHECK(bench.disk.records() == Disk::Records{{"a", "1234567"}});
}

TEST_CASE("Disk: writes fail at the configured rate and keep the old value") {
    DiskFixture bench;
    bench.write(1, "k", "old");
    bench.run();
    bench.set({.failure = 1.0});
    bench.write(2, "k", "new");
    bench.run();
    CHECK(bench.failed == Tickets{2});
    CHECK(bench.disk.records() == Disk::Records{{"k", "old"}});
}

TEST_CASE("Disk: a stuck disk completes no write until it recovers, then all in order") {
    DiskFixture bench;
    bench.write(1, "a", "1");
    bench.set({.stuck = true});
    bench.write(2, "b", "2");
    bench.run();
    CHECK(bench.stored.empty());
    CHECK(bench.disk.pending_writes() == 2);
    bench.set({});
    bench.run();
    CHECK(bench.stored == Tickets{1, 2});
}

TEST_CASE("Disk: a crash keeps acknowledged writes and any prefix of the others") {
    std::set<Disk::Records> left;
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
        DiskFixture bench(seed);
        bench.write(1, "a", "1");
        bench.run();
        bench.write(2, "b", "2");
        bench.write(3, "c", "3");
        bench.disk.crash(bench.random);
        CHECK(bench.disk.pending_writes() == 0);
        left.insert(bench.disk.records());
    }
    CHECK(left == std::set<Disk::Records>{{{"a", "1"}},
                                          {{"a", "1"}, {"b", "2"}},
                                          {{"a", "1"}, {"b", "2"}, {"c", "3"}}});
}

TEST_CASE("Disk: a lying disk loses its newest acknowledged writes in a crash unless flushed") {
    std::set<Disk::Records> left;
    for (std::uint64_t seed = 1; seed <= 200; ++seed) {
        DiskFixture bench(seed);
        bench.set({.lies = true});
        bench.write(1, "a", "1");
        bench.run();
        bench.disk.flush();
        bench.write(2, "a", "2");
        bench.write(3, "b", "3");
        bench.run();
        CHECK(bench.stored == Tickets{1, 2, 3});
        bench.disk.crash(bench.random);
        left.insert(bench.disk.records());
    }
    CHECK(left == std::set<Disk::Records>{{{"a", "1"}}, {{"a", "2"}}, {{"a", "2"}, {"b", "3"}}});
}

TEST_CASE("Disk: a process exit loses no acknowledged write, even on a lying disk") {
    DiskFixture bench;
    bench.set({.lies = true});
    bench.write(1, "a", "1");
    bench.run();
    bench.disk.abandon(bench.random);
    CHECK(bench.disk.records() == Disk::Records{{"a", "1"}});
    // The data is only in the page cache, so a machine crash can still lose it.
    std::size_t lost = 0;
    for (std::uint64_t seed = 1; seed <= 50; ++seed) {
        Disk disk = bench.disk;
        Random random(seed);
        disk.crash(random);
        lost += disk.records().empty() ? 1U : 0U;
    }
    CHECK(lost > 10);
    CHECK(lost < 40);
}

}  // namespace
}  // namespace muster::sim
