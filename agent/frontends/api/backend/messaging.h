// What the local API needs for user events, queries and key changes.
#pragma once

#include <functional>

#include "agent/core/cluster/messaging.h"
#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::api {

class MessagingBackend {
public:
    virtual ~MessagingBackend() = default;

    // Broadcasts a user event, and passes its Lamport time to `done`. While the agent is starting,
    // this waits briefly for its first push/pull.
    virtual void user_event(const Bytes& name, const Bytes& payload, bool coalesce,
                            std::function<void(const Result<cluster::LamportTime>&)> done) = 0;
    // Broadcasts a query. Returns its Lamport time. `on_response` is never called during this call,
    // and its last call has the kind Done.
    virtual Result<cluster::LamportTime> query(
        const cluster::QueryRequest& request,
        std::function<void(const cluster::QueryReply&)> on_response) = 0;
    // Responds to an incoming query. An error has the text that Serf uses.
    virtual Result<void> respond(cluster::QueryHandle handle, const Bytes& payload) = 0;
    // Lists or changes the keys of all members. `key` is raw bytes, not base64.
    virtual void keys(cluster::KeyAction action, const Bytes& key,
                      std::function<void(const cluster::KeyReport&)> done) = 0;
};

}  // namespace muster::api
