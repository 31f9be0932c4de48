// Runs one request of the JSON-lines API without a connection.
#pragma once

#include <functional>
#include <memory>

#include "agent/frontends/api/server/rpc_session.h"

namespace muster::api {

class InternalRequest final : private ReplySink {
public:
    // `done` gets the line of the reply. It must not destroy this object.
    // REQUIRES: the request has one reply, and does not wait for an index or in several steps.
    InternalRequest(ServerContext context, Access access, std::function<void(Bytes)> done);
    ~InternalRequest() override { session_->detach(); }
    InternalRequest(const InternalRequest&) = delete;
    InternalRequest& operator=(const InternalRequest&) = delete;

    void start(BytesView line) { session_->receive(line); }
    bool is_done() const { return !done_; }

private:
    void send(BytesView bytes) override;
    void send(BytesView header, const SharedBytes& body) override { send(Bytes(header) + *body); }
    bool congested() const override { return false; }
    void finish() override {}
    void call_again() override {}
    void wake_after(Duration /*delay*/) override {}
    void cancel_wake() override {}

    std::shared_ptr<RpcSession> session_;
    std::function<void(Bytes)> done_;
    Bytes output_;
};

}  // namespace muster::api
