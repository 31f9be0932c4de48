// WaiterState is the state of a connection whose client is acquiring a lock.
//
// Waiters pile up behind a stuck holder, so they have an allowance of connections of their own.
// When a connection closes, its unanswered request is cancelled, so that a client that has gone is
// not granted a lock. A hold is never released this way, because its client may reconnect.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "agent/frontends/api/protocol/locks.h"
#include "agent/frontends/api/server/call.h"

namespace muster::api {

class WaiterState final : public SessionState {
public:
    // The lock's name, once for each waiter that is counted. All connections share it.
    using Names = std::multiset<Bytes>;

    explicit WaiterState(std::shared_ptr<Names> names) : names_(std::move(names)) {}
    ~WaiterState() override {
        stop_waiting();
        if (cancel_)
            cancel_();
    }
    WaiterState(const WaiterState&) = delete;
    WaiterState& operator=(const WaiterState&) = delete;

    // Counts this connection as a waiter if there is room. Returns false if the client wants to
    // wait but must not. A client that reconnects with its place in the queue may always wait.
    bool admit(const LockRequest& request, const Limits& limits) {
        if (std::exchange(id_, request.id) != request.id) {
            stop_waiting();
            came_with_place_ = request.place != 0;
        }
        if (!entry_ && request.wait && names_->size() < limits.waiters &&
            names_->count(request.name) < limits.waiters_per_lock) {
            entry_ = names_->insert(request.name);
        }
        return entry_ || came_with_place_ || !request.wait;
    }
    void stop_waiting() {
        if (entry_)
            names_->erase(*std::exchange(entry_, std::nullopt));
    }
    bool is_waiter() const override { return entry_.has_value(); }
    void cancel_on_close(std::function<void()> cancel) { cancel_ = std::move(cancel); }

private:
    const std::shared_ptr<Names> names_;
    std::optional<Names::iterator> entry_;
    locks::Id id_ = 0;
    bool came_with_place_ = false;
    std::function<void()> cancel_;
};

}  // namespace muster::api
