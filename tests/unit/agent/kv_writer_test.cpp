// Tests when shared settings are stored, with a real file and explicit ticks.
#include "agent/runtime/kv_writer.h"

#include <asio/io_context.hpp>
#include <catch2/catch.hpp>

#include "tests/support/temp_dir.h"

using namespace muster;
using namespace std::chrono_literals;

TEST_CASE("KvWriter: the next tick stores a write, although the clock advances during that tick") {
    const TempDir directory;
    EventLoop loop([] { return never; }, [] {});
    NodeDriver driver(loop, [](const Effects&) {});
    KvWriter writer(loop, driver, /*label=*/"");
    NodeConfig node;
    node.swim.name = "n1";
    node.swim.advertise = *Endpoint::parse("127.0.0.1:7946", 0);
    writer.open(directory / ".", node);
    driver.create_node(node);
    driver.input(loop.now(), &Node::start);

    // The second write must not wait for the interval that limits the stores of received records.
    for (const char* key : {"first", "second"}) {
        bool is_stored = false;
        writer.write({{key}, "value", [&](const auto& stamp) { is_stored = stamp.has_value(); }});
        const TimePoint tick_began = loop.now();
        while (loop.now() == tick_began) {
        }
        REQUIRE(writer.next_deadline() <= tick_began);
        writer.tick(tick_began);
        loop.io().run_one_for(60s);
        REQUIRE(is_stored);
        CHECK(writer.stored().find(key) != nullptr);
        CHECK(writer.next_deadline() == never);
    }
}
