// Revision counts what the agent announces: its events, its view's indexes, the journal's writes,
// and the replies to clients' writes. The HTTP threads reuse a reply only while the count stays the
// same, so no client reads a state that is older than what it has already received.
//
// The count rises within the handler that queues the announcement, and so before a client has it.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>

#include "agent/features/events/subscriber.h"

namespace muster {

class Revision final : public events::Subscriber {
public:
    // REQUIRES: `events` outlives this object.
    explicit Revision(events::EventSource& events) : events_(events) { events_.subscribe(*this); }
    ~Revision() override { events_.unsubscribe(*this); }
    Revision(const Revision&) = delete;
    Revision& operator=(const Revision&) = delete;

    void advance() { ++*count_; }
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
};

}  // namespace muster
