// Tests the final write at shutdown, when the store's callbacks no longer run, and callers that
// wait for a stalled write.
#include "agent/storage/store/snapshotter.h"

#include <catch2/catch.hpp>

#include "agent/core/node/node.h"
#include "swim/wire/codec.h"
#include "swim/wire/message.h"
#include "tests/support/temp_dir.h"
#include "tests/unit/journal/journal_world.h"
#include "tests/unit/store/full_disk.h"

namespace muster::test {
namespace {

using Catch::Matchers::StartsWith;
using store::FullDisk;

// A Snapshotter and a node with state to save.
struct SnapshotFixture {
    explicit SnapshotFixture(const std::string& directory) : node(config()) {
        const Result<Snapshot> opened = snapshotter.open(directory);
        REQUIRE(opened);
        memory = *opened;
        (void)node.start(clock.now());
    }

    static NodeConfig config() {
        NodeConfig config;
        config.swim.name = "n1";
        config.swim.advertise = *Endpoint::parse("10.0.0.1:7946", 0);
        return config;
    }
    void receive_alive(const Bytes& name) {
        const Endpoint from = *Endpoint::parse("10.0.0.2:7946", 0);
        const Bytes no_tags("\xff\x80", 2);
        const Bytes versions("\x01\x05\x02\x02\x05\x05", 6);
        Bytes packet;
        swim::encode(swim::Alive{1, name, from.ip(), 7946, no_tags, versions}, packet);
        (void)node.receive(clock.now(), from, packet);
    }

    SettableClock source;
    os::Clock clock{source};
    CallbackQueue posts;
    std::vector<std::string> errors;
    cluster::LamportTime unwritten = cluster::max_lamport_time;
    Snapshot memory;
    Node node;
    store::Snapshotter snapshotter{
        clock, [this](std::function<void()> what) { posts.post(std::move(what)); },
        [this](const Notice& notice) {
            if (notice.level == Notice::Level::Error)
                errors.push_back(notice.text);
        },
        [this] { return unwritten; }};
};

TEST_CASE("Snapshotter: logs a failed final write") {
    const TempDir directory;
    SnapshotFixture fixture(directory.path);
    const FullDisk full;
    fixture.snapshotter.finish(fixture.node);
    REQUIRE(fixture.errors.size() == 1);
    CHECK_THAT(
        fixture.errors[0],
        StartsWith("the final snapshot was not saved, so the next start uses the previous one: "
                   "cannot write " +
                   directory.file("state.db")));
}

TEST_CASE("Snapshotter: an unjournaled event is not saved as delivered") {
    const TempDir directory;
    const bool is_written = GENERATE(true, false);
    {
        SnapshotFixture fixture(directory.path);
        for (RequestId request = 1; request <= 5; ++request)
            REQUIRE(fixture.node.user_event(fixture.clock.now(), request, "deploy", "", false));
        if (!is_written)
            fixture.unwritten = 4;
        fixture.snapshotter.finish(fixture.node);
    }
    const SnapshotFixture next(directory.path);
    CHECK(next.memory.clocks.event == (is_written ? 5U : 3U));
}

TEST_CASE("Snapshotter: a write that leaves out unjournaled events is repeated") {
    const TempDir directory;
    SnapshotFixture fixture(directory.path);
    REQUIRE(fixture.node.user_event(fixture.clock.now(), 1, "deploy", "", false));
    const bool is_journaled = GENERATE(true, false);
    if (!is_journaled)
        fixture.unwritten = 1;
    fixture.snapshotter.mark_dirty(fixture.clock.now());
    fixture.snapshotter.tick(fixture.clock.now(), fixture.node);
    fixture.posts.run_one();
    CHECK((fixture.snapshotter.next_deadline() == never) == is_journaled);
}

TEST_CASE("Snapshotter: rewrites the state after the wall clock is set") {
    const TempDir directory;
    {
        SnapshotFixture fixture(directory.path);
        fixture.source.wall_error = -since_1970;
        fixture.receive_alive("n2");
        fixture.snapshotter.mark_dirty(fixture.clock.now());
        fixture.snapshotter.tick(fixture.clock.now(), fixture.node);
        fixture.posts.run_one();
        fixture.source.wall_error = {};
        fixture.snapshotter.finish(fixture.node);
    }
    SnapshotFixture next(directory.path);
    REQUIRE(next.memory.members.size() == 1);
    CHECK(next.clock.now() - next.memory.members[0].since < 1h);
}

TEST_CASE("Snapshotter: a stalled write fails every waiter") {
    const TempDir directory;
    SnapshotFixture fixture(directory.path);
    std::vector<std::string> told;
    const auto wait = [&] {
        fixture.snapshotter.when_stored(fixture.clock.now(), [&](const Result<void>& outcome) {
            told.push_back(outcome ? "" : outcome.error().text);
        });
    };
    wait();
    fixture.snapshotter.tick(fixture.clock.now(),
                             fixture.node);  // the write's callback has not run yet
    wait();
    CHECK(told.empty());
    fixture.source.now += store::Snapshotter::write_timeout;
    fixture.snapshotter.tick(fixture.clock.now(), fixture.node);
    CHECK(told.size() == 2);
    wait();
    REQUIRE(told.size() == 3);
    for (const std::string& error : told) {
        CHECK_THAT(error,
                   StartsWith("a write to " + directory.path + " has been stalled for 10 s"));
    }
    fixture.posts.run_one();
    wait();
    CHECK(told.size() == 3);
}

TEST_CASE("Snapshotter: the final write includes the changes of a failed write") {
    const TempDir directory;
    {
        SnapshotFixture fixture(directory.path);
        fixture.receive_alive("n2");
        {
            const FullDisk full;
            fixture.snapshotter.mark_dirty(fixture.clock.now());
            fixture.snapshotter.tick(fixture.clock.now(), fixture.node);
            fixture.posts.await_one();  // the write has failed, but its callback never runs
        }
        fixture.snapshotter.finish(fixture.node);
        CHECK(fixture.errors.empty());
    }
    const SnapshotFixture next(directory.path);
    REQUIRE(next.memory.members.size() == 1);
    CHECK(next.memory.members[0].name == "n2");
}

}  // namespace
}  // namespace muster::test
