// Revision counts what the agent announces: its events, its view's indexes, its rings and host
// list, the journal's writes, and the replies to clients' writes. The HTTP threads reuse a reply
// only while the count stays the same, so no client reads a state that is older than what it has
// already received.
//
// The count rises within the handler that queues the announcement, and so before a client has it.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "agent/features/events/subscriber.h"
#include "agent/frontends/http/wakeup.h"

namespace muster {

class Revision final : public events::Subscriber {
public:
    // REQUIRES: `events` outlives this object.
    explicit Revision(events::EventSource& events) : events_(events) { events_.subscribe(*this); }
    ~Revision() override { events_.unsubscribe(*this); }
    Revision(const Revision&) = delete;
    Revision& operator=(const Revision&) = delete;

    // `is_change` is false for a reply or a record that a client gets.
    void advance(bool is_change = true) {
        ++*count_;
        for (const std::weak_ptr<http::Wakeup>& each : wakeups_)
            if (const std::shared_ptr<http::Wakeup> wakeup = each.lock())
                wakeup->notify(is_change);
    }
    void subscribe(const std::shared_ptr<http::Wakeup>& wakeup) {
        std::erase_if(wakeups_, [](const auto& each) { return each.expired(); });
        wakeups_.push_back(wakeup);
    }
    // Returns a function that any thread may call, even after this object is destroyed.
    std::function<std::uint64_t()> reader() const {
        return [count = count_] { return count->load(); };
    }

    void on_event(const events::Event& /*event*/) override { advance(); }
    void on_view(std::uint64_t /*index*/) override { advance(); }
    void on_written(std::uint64_t /*newest*/) override { advance(); }

private:
    events::EventSource& events_;
    const std::shared_ptr<std::atomic<std::uint64_t>> count_ =
        std::make_shared<std::atomic<std::uint64_t>>(0);
    std::vector<std::weak_ptr<http::Wakeup>> wakeups_;
};

}  // namespace muster
