// Tests when shared settings are stored, with a real file and explicit ticks.
#include "agent/runtime/kv_writer.h"

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <catch2/catch.hpp>

#include "tests/support/temp_dir.h"

using namespace muster;
using namespace std::chrono_literals;

TEST_CASE("KvWriter: a write is stored at once, and one that arrives meanwhile in the next tick") {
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

    std::vector<Bytes> stored;
    for (const char* key : {"first", "second"}) {
        writer.write({{key}, "value", [&stored, key](const auto& stamp) {
                          if (stamp)
                              stored.emplace_back(key);
                      }});
    }
    const auto work = asio::make_work_guard(loop.io());
    loop.io().run_one_for(60s);
    REQUIRE(stored == std::vector<Bytes>{"first"});
    CHECK(writer.stored().find("second") == nullptr);

    // It must not wait for the interval of received records, although the clock advances.
    const TimePoint tick_began = loop.now();
    while (loop.now() == tick_began) {
    }
    REQUIRE(writer.next_deadline() <= tick_began);
    writer.tick(tick_began);
    loop.io().run_one_for(60s);
    CHECK(stored == std::vector<Bytes>{"first", "second"});
    CHECK(writer.stored().key_count() == 2);
    CHECK(writer.next_deadline() == never);
}
