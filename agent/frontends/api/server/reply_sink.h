// ReplySink is the sending side of a client's connection. SocketConnection implements it, and the
// tests have a fake.
#pragma once

#include <memory>
#include <string>

#include "swim/base/bytes.h"
#include "swim/base/time.h"

namespace muster::api {

// An encoded body that several connections can send without copying it.
using SharedBytes = std::shared_ptr<const std::string>;

class ReplySink {
public:
    virtual ~ReplySink() = default;

    // Queues complete objects. Never blocks and never calls back.
    virtual void send(BytesView bytes) = 0;
    virtual void send(BytesView header, const SharedBytes& body) = 0;
    // Returns true if the client has so much unread output that no more should be sent.
    virtual bool congested() const = 0;
    // Closes the connection once the queued output is written. Later output is discarded.
    virtual void finish() = 0;
    // Schedules RpcSession::resume() for a later iteration of the event loop.
    virtual void call_again() = 0;
    // Schedules RpcSession::on_timer(). Replaces the previous timer.
    virtual void wake_after(Duration delay) = 0;
    virtual void cancel_wake() = 0;
};

}  // namespace muster::api
