// What the local API needs to read and write the shared settings.
#pragma once

#include <functional>
#include <memory>

#include "agent/frontends/api/protocol/kv.h"

namespace muster::api {

class KvBackend {
public:
    // `error` is empty on success. The reply is empty if nothing was written.
    using Done = std::function<void(const KvWriteReply& reply, const Error& error)>;
    // Expires when the client has gone, which ends its wait.
    using Client = std::weak_ptr<const void>;

    virtual ~KvBackend() = default;

    virtual Result<KvGetReply> get(const KvGetRequest& request) const = 0;
    virtual Result<KvListReply> list(const KvListRequest& request) const = 0;
    virtual Result<KvStatusReply> status(const KvStatusRequest& request) const = 0;
    // These call `done` once the write is stored on this host, and the request's wait has ended.
    virtual void put(const KvPutRequest& request, Client client, Done done) = 0;
    virtual void remove(const KvDeleteRequest& request, Client client, Done done) = 0;
};

}  // namespace muster::api
