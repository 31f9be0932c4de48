#include "agent/features/events/event_bus.h"

#include <catch2/catch.hpp>
#include <cstdint>
#include <functional>
#include <vector>

using namespace muster;

namespace {

using Indexes = std::vector<std::uint64_t>;

struct Recorder final : events::Subscriber {
    void on_view(std::uint64_t index) override {
        seen.push_back(index);
        if (reaction)
            reaction();
    }

    Indexes seen;
    std::function<void()> reaction;
};

}  // namespace

TEST_CASE("EventBus: an unchanged view index is not published again") {
    events::EventBus bus;
    Recorder recorder;
    bus.subscribe(recorder);
    bus.publish_view(1);
    bus.publish_view(1);
    bus.publish_view(2);
    CHECK(recorder.seen == Indexes{1, 2});
}

TEST_CASE("EventBus: subscribers may come and go during a delivery") {
    events::EventBus bus;
    Recorder first;
    Recorder removed;
    Recorder kept;
    Recorder added;
    first.reaction = [&] {
        bus.unsubscribe(first);
        bus.unsubscribe(removed);
        bus.subscribe(added);
    };
    bus.subscribe(first);
    bus.subscribe(removed);
    bus.subscribe(kept);
    bus.publish_view(1);
    bus.publish_view(2);
    CHECK(first.seen == Indexes{1});
    CHECK(removed.seen.empty());
    CHECK(kept.seen == Indexes{1, 2});
    CHECK(added.seen == Indexes{1, 2});
    CHECK_FALSE(bus.wants_ring_changes());
}
