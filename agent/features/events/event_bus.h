// EventBus delivers events to subscribers. A subscriber may subscribe others or unsubscribe while
// it handles an event.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "agent/features/events/subscriber.h"

namespace muster::events {

class EventBus final : public EventSource {
public:
    void subscribe(Subscriber& subscriber) override;
    void unsubscribe(Subscriber& subscriber) override;

    // Calls `deliver` for each subscriber, in the order of subscription.
    void publish(const std::function<void(Subscriber&)>& deliver);
    void publish_event(const Event& event);
    // Publishes the view's index, unless it is the one that was published last.
    void publish_view(std::uint64_t index);

    bool wants_ring_changes() const;
    bool may_answer(BytesView query) const;
    // Returns true if any subscriber awaits `change`.
    bool awaits(const history::Change& change) const;

private:
    // A subscriber that leaves during publish() is set to null, and erased afterwards.
    std::vector<Subscriber*> subscribers_;
    std::size_t publish_depth_ = 0;
    std::uint64_t published_index_ = 0;
};

}  // namespace muster::events
