// Tests when shared settings are stored, with a real file and explicit ticks.
#include "agent/runtime/kv_writer.h"

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <catch2/catch.hpp>

#include "tests/support/temp_dir.h"

using namespace muster;
using namespace std::chrono_literals;

namespace kv_writer_test {

struct Writing {
    Writing() {
        NodeConfig node;
        node.swim.name = "n1";
        node.swim.advertise = *Endpoint::parse("127.0.0.1:7946", 0);
        writer.open(directory / ".", node);
        driver.create_node(node);
        driver.input(loop.now(), &Node::start);
    }
    void put(const char* key) {
        writer.write({{key}, "value", [this, key](const auto& stamp) {
                          if (stamp && writer.stored().find(key) != nullptr)
                              stored.emplace_back(key);
                      }});
    }
    void finish_store() {
        const auto work = asio::make_work_guard(loop.io());
        loop.io().restart();
        loop.io().run_one_for(60s);
    }

    const TempDir directory;
    EventLoop loop{[] { return never; }, [] {}};
    NodeDriver driver{loop, [](const Effects&) {}};
    KvWriter writer{loop, driver, /*label=*/""};
    std::vector<Bytes> stored;
};

TEST_CASE_METHOD(Writing, "KvWriter: stores a write at once, and the next one in the next tick") {
    put("first");
    put("second");
    finish_store();
    REQUIRE(stored == std::vector<Bytes>{"first"});
    CHECK(writer.stored().find("second") == nullptr);

    // It must not wait for the interval of received records, although the clock advances.
    const TimePoint tick_began = loop.now();
    while (loop.now() == tick_began) {
    }
    REQUIRE(writer.next_deadline() <= tick_began);
    writer.tick(tick_began);
    finish_store();
    CHECK(stored == std::vector<Bytes>{"first", "second"});
    CHECK(writer.next_deadline() == never);
}

TEST_CASE_METHOD(Writing, "KvWriter: a client can write from the reply to a refused write") {
    put("first");
    put("before");
    writer.write({{""}, "value", [this](const auto& stamp) {
                      if (!stamp)
                          put("nested");
                  }});
    put("after");
    for (int round = 0; round < 3; ++round) {
        finish_store();
        writer.tick(loop.now());
    }
    CHECK(stored == std::vector<Bytes>{"first", "before", "after", "nested"});
}

}  // namespace kv_writer_test
