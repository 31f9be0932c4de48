// `watch` on real sockets. A slow client delays only itself and misses no changes.
#include "agent/frontends/api/server/server.h"

#include <algorithm>

#include "tests/unit/api/test_session.h"
#include "tests/unit/api/world.h"

using namespace muster;
using namespace muster::api;
using Catch::Matchers::Contains;

namespace {

constexpr std::uint64_t change_count = 5000;
constexpr std::uint64_t page_size = 64;  // of agent/frontends/api/handlers/watch.cpp

// A fake journal with `newest` user events.
struct Journal {
    explicit Journal(World& world) {
        world.backend.on_history = [this](const history::Query& question) {
            ++pages;
            history::Page page;
            page.journal = "j1";
            page.newest = newest;
            std::uint64_t seq = std::max<std::uint64_t>(question.from, 1);
            for (; seq <= newest && page.changes.size() < question.limit; ++seq) {
                history::Change change;
                change.seq = seq;
                change.kind = history::Kind::UserEvent;
                change.subject = "e" + std::to_string(seq);
                page.changes.push_back(change);
            }
            page.next = seq;
            return page;
        };
    }
    std::uint64_t newest = change_count;
    std::uint64_t pages = 0;
};

bool has_all(Peer& peer) {
    return peer.has_line() &&
           peer.received.contains(R"("Subject":"e)" + std::to_string(change_count) + "\"");
}

}  // namespace

TEST_CASE("Server: an unread watch pauses, then delivers every change in order") {
    Limits limits;
    limits.queued_bytes = 10'000;
    World world(limits);
    Journal journal(world);
    world.start();
    Peer slow(world.config.path);
    slow.send("{\"Command\":\"watch\",\"From\":1}\n");
    Peer good(world.config.path);
    CHECK(world.ask(good, stop_line) == stop_reply);
    for (int i = 0; i < 100; ++i) {
        world.backend.publish_written(change_count);
        world.loop.restart();
        world.loop.poll();
    }
    CHECK(journal.pages < change_count / page_size / 2);
    CHECK(world.ask(good, stop_line) == stop_reply);
    world.until([&] { return has_all(slow); });
    CHECK(world.server->stats().records_dropped == 0);
    std::size_t at = 0;
    for (std::uint64_t seq = 1; seq <= change_count; ++seq) {
        at = slow.received.find(R"("Subject":"e)" + std::to_string(seq) + "\"", at);
        if (at == std::string::npos)
            FAIL("change " << seq << " did not come, or not in its order");
    }
    CHECK(std::ranges::count(slow.received, '\n') == change_count + 1);
}

TEST_CASE("Server: a half-closed client's watch continues until it disconnects") {
    World world;
    Journal journal(world);
    journal.newest = 1;
    world.start();
    {
        Peer peer(world.config.path);
        peer.send("{\"Command\":\"watch\"}\n");
        peer.end_sending();
        world.until([&] { return peer.has_line(); });
        peer.received.clear();
        world.backend.publish_written(journal.newest = 2);
        world.until([&] { return peer.has_line(); });
        CHECK_THAT(peer.received, Contains("\"Subject\":\"e2\""));
    }
    world.until([&] { return world.server->stats().connections == 0; });
    const std::uint64_t before = journal.pages;
    world.backend.publish_written(journal.newest = 3);
    CHECK(journal.pages == before);
}
