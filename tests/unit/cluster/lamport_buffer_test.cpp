#include "agent/core/cluster/user_events/lamport_buffer.h"

#include <catch2/catch.hpp>

#include "swim/base/bytes.h"
#include "tests/unit/cluster/vectors.h"

using namespace muster;
using namespace muster::cluster;
using namespace muster::cluster::test;

namespace {

using Happened = std::pair<Bytes, Bytes>;
using Ring = LamportBuffer<Happened>;

}  // namespace

TEST_CASE("LamportBuffer: classifies new, duplicate and old items as Serf does") {
    const auto& vector = vectors().at("user_events").at("sequence");
    Ring ring(vector.at("buffer"));
    LamportClock clock;
    clock.increment();
    for (const auto& step : vector.at("steps")) {
        INFO(step);
        const LamportTime ltime = step.at("ltime");
        clock.witness(ltime);
        const auto verdict =
            ring.insert(clock.time(), ltime, {step.at("name"), step.at("payload")});
        CHECK((verdict == Ring::Verdict::New) == step.at("rebroadcast").get<bool>());
        CHECK(clock.time() == step.at("event_clock_after"));
    }
}

TEST_CASE("LamportBuffer: rejects items older than the ignore_before time") {
    const auto& vector = vectors().at("user_events").at("min_time");
    Ring ring(512);
    ring.ignore_before(vector.at("event_min_time"));
    ring.ignore_before(1);
    LamportClock clock;
    clock.increment();
    for (const auto& step : vector.at("steps")) {
        INFO(step);
        const LamportTime ltime = step.at("ltime");
        clock.witness(ltime);
        const auto verdict = ring.insert(clock.time(), ltime, {"a", ""});
        CHECK((verdict == Ring::Verdict::New) == step.at("rebroadcast").get<bool>());
    }
}

TEST_CASE("LamportBuffer: bounds the total size and frees space when a slot is reused") {
    struct Size {
        std::size_t operator()(const Bytes& item) const { return item.size(); }
    };
    LamportBuffer<Bytes, Size> ring(4, 100);
    using Verdict = LamportBuffer<Bytes, Size>::Verdict;
    CHECK(ring.insert(2, 1, Bytes(60, 'a')) == Verdict::New);
    CHECK(ring.insert(3, 2, Bytes(41, 'b')) == Verdict::Duplicate);
    CHECK(ring.insert(3, 2, Bytes(40, 'c')) == Verdict::New);
    CHECK(ring.insert(4, 3, "d") == Verdict::Duplicate);
    // Time 5 reuses the slot of time 1.
    CHECK(ring.insert(6, 5, Bytes(60, 'e')) == Verdict::New);
    CHECK(ring.insert(6, 3, "d") == Verdict::Duplicate);
}

TEST_CASE("LamportBuffer: bounds the number of items per Lamport time") {
    Ring ring(4);
    std::size_t news = 0;
    for (int i = 0; i < 5000; ++i)
        news += ring.insert(2, 1, {std::to_string(i), ""}) == Ring::Verdict::New ? 1U : 0U;
    CHECK(news == 1024);
}
