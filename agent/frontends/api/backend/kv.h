// What the local API needs to read and write the shared settings.
#pragma once

#include <functional>

#include "agent/frontends/api/protocol/kv.h"

namespace muster::api {

class KvBackend {
public:
    using Done = std::function<void(const Result<KvWriteReply>&)>;

    virtual ~KvBackend() = default;

    virtual Result<KvGetReply> get(const KvGetRequest& request) const = 0;
    virtual Result<KvListReply> list(const KvListRequest& request) const = 0;
    virtual Result<KvStatusReply> status(const KvStatusRequest& request) const = 0;
    // These call `done` once the write is stored on this host.
    virtual void put(const KvPutRequest& request, Done done) = 0;
    virtual void remove(const KvDeleteRequest& request, Done done) = 0;
};

}  // namespace muster::api
