// What is written at the end, when nobody runs any more what the store has to say of it; and who
// waits for a disk that hangs.
#include "agent/store/snapshotter.h"

#include <catch2/catch.hpp>

#include "agent/node/node.h"
#include "swim/wire/codec.h"
#include "swim/wire/message.h"
#include "tests/unit/journal/journal_world.h"
#include "tests/unit/store/directory.h"
#include "tests/unit/store/full_disk.h"

namespace muster::test {
namespace {

using Catch::Matchers::StartsWith;
using store::FullDisk;

// An agent's memory, and a node that has something to remember.
struct KeptNode {
    explicit KeptNode(const std::string& directory) : node(config()) {
        const Result<Snapshot> opened = keeping.open(directory);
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
    void hear_alive(const Bytes& name) {
        const Endpoint from = *Endpoint::parse("10.0.0.2:7946", 0);
        const Bytes no_tags("\xff\x80", 2);
        const Bytes versions("\x01\x05\x02\x02\x05\x05", 6);
        Bytes packet;
        swim::encode(swim::Alive{1, name, from.ip(), 7946, no_tags, versions}, packet);
        (void)node.receive(clock.now(), from, packet);
    }

    SetClock source;
    os::Clock clock{source};
    Posts posts;
    std::vector<std::string> errors;
    cluster::LamportTime unwritten = cluster::max_lamport_time;
    Snapshot memory;
    Node node;
    store::Snapshotter keeping{clock,
                               [this](std::function<void()> what) { posts.post(std::move(what)); },
                               [this](const Notice& notice) {
                                   if (notice.level == Notice::Level::Error)
                                       errors.push_back(notice.text);
                               },
                               [this] { return unwritten; }, [] {}};
};

TEST_CASE("a last state that cannot be written is told") {
    const store::Directory directory;
    KeptNode kept(directory.path);
    const FullDisk full;
    kept.keeping.finish(kept.node);
    REQUIRE(kept.errors.size() == 1);
    CHECK_THAT(
        kept.errors[0],
        StartsWith("the final snapshot was not saved, so the next start uses the previous one: "
                   "cannot write " +
                   directory.file("state.db")));
}

TEST_CASE("an event that the journal has not written down yet does not count as told") {
    const store::Directory directory;
    const bool is_written = GENERATE(true, false);
    {
        KeptNode kept(directory.path);
        for (RequestId request = 1; request <= 5; ++request)
            REQUIRE(kept.node.user_event(kept.clock.now(), request, "deploy", "", false));
        if (!is_written)
            kept.unwritten = 4;
        kept.keeping.finish(kept.node);
    }
    const KeptNode next(directory.path);
    CHECK(next.memory.clocks.event == (is_written ? 5U : 3U));
}

TEST_CASE("Snapshotter: a write that leaves out unjournaled events is repeated") {
    const store::Directory directory;
    KeptNode kept(directory.path);
    REQUIRE(kept.node.user_event(kept.clock.now(), 1, "deploy", "", false));
    const bool is_journaled = GENERATE(true, false);
    if (!is_journaled)
        kept.unwritten = 1;
    kept.keeping.mark_dirty(kept.clock.now());
    kept.keeping.tick(kept.clock.now(), kept.node);
    kept.posts.run_one();
    CHECK((kept.keeping.next_deadline() == never) == is_journaled);
}

TEST_CASE("what was written before the clock was set is written anew") {
    const store::Directory directory;
    {
        KeptNode kept(directory.path);
        kept.source.wall_error = -since_1970;
        kept.hear_alive("n2");
        kept.keeping.mark_dirty(kept.clock.now());
        kept.keeping.tick(kept.clock.now(), kept.node);
        kept.posts.run_one();
        kept.source.wall_error = {};
        kept.keeping.finish(kept.node);
    }
    KeptNode next(directory.path);
    REQUIRE(next.memory.members.size() == 1);
    CHECK(next.clock.now() - next.memory.members[0].since < 1h);
}

TEST_CASE("who waits for a disk that hangs is told so, whenever he began to") {
    const store::Directory directory;
    KeptNode kept(directory.path);
    std::vector<std::string> told;
    const auto wait = [&] {
        kept.keeping.when_stored(kept.clock.now(),
                                 [&](const std::string& error) { told.push_back(error); });
    };
    wait();
    kept.keeping.tick(kept.clock.now(), kept.node);  // that it has ended is not posted yet
    wait();
    CHECK(told.empty());
    kept.source.now += store::Snapshotter::write_timeout;
    kept.keeping.tick(kept.clock.now(), kept.node);
    CHECK(told.size() == 2);
    wait();
    REQUIRE(told.size() == 3);
    for (const std::string& error : told)
        CHECK_THAT(error,
                   StartsWith("a write to " + directory.path + " has been stalled for 10 s"));
    kept.posts.run_one();
    wait();
    CHECK(told.size() == 3);
}

TEST_CASE("the last state has what the write before it could not keep") {
    const store::Directory directory;
    {
        KeptNode kept(directory.path);
        kept.hear_alive("n2");
        {
            const FullDisk full;
            kept.keeping.mark_dirty(kept.clock.now());
            kept.keeping.tick(kept.clock.now(), kept.node);
            kept.posts.await_one();  // that it failed; nobody hears of it
        }
        kept.keeping.finish(kept.node);
        CHECK(kept.errors.empty());
    }
    const KeptNode next(directory.path);
    REQUIRE(next.memory.members.size() == 1);
    CHECK(next.memory.members[0].name == "n2");
}

}  // namespace
}  // namespace muster::test
