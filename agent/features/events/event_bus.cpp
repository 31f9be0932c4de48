#include "agent/features/events/event_bus.h"

#include <algorithm>

namespace muster::events {

void EventBus::subscribe(Subscriber& subscriber) {
    subscribers_.push_back(&subscriber);
}

void EventBus::unsubscribe(Subscriber& subscriber) {
    std::ranges::replace(subscribers_, &subscriber, static_cast<Subscriber*>(nullptr));
    if (publish_depth_ == 0)
        std::erase(subscribers_, nullptr);
}

void EventBus::publish(const std::function<void(Subscriber&)>& deliver) {
    ++publish_depth_;
    // The list may grow during the loop, which would invalidate iterators.
    // NOLINTNEXTLINE(modernize-loop-convert)
    for (std::size_t i = 0; i < subscribers_.size(); ++i)
        if (subscribers_[i] != nullptr)
            deliver(*subscribers_[i]);
    if (--publish_depth_ == 0)
        std::erase(subscribers_, nullptr);
}

void EventBus::publish_event(const Event& event) {
    publish([&event](Subscriber& subscriber) { subscriber.on_event(event); });
}

void EventBus::publish_view(std::uint64_t index) {
    if (index == published_index_)
        return;
    published_index_ = index;
    publish([index](Subscriber& subscriber) { subscriber.on_view(index); });
}

bool EventBus::wants_ring_changes() const {
    return std::ranges::any_of(subscribers_, [](const Subscriber* subscriber) {
        return subscriber != nullptr && subscriber->wants_ring_changes();
    });
}

bool EventBus::may_answer(BytesView query) const {
    return std::ranges::any_of(subscribers_, [query](const Subscriber* subscriber) {
        return subscriber != nullptr && subscriber->may_answer(query);
    });
}

bool EventBus::awaits(const history::Change& change) const {
    return std::ranges::any_of(subscribers_, [&](const Subscriber* subscriber) {
        return subscriber != nullptr && subscriber->awaits(change);
    });
}

}  // namespace muster::events
