// What the local API needs to read and change member data.
#pragma once

#include <functional>
#include <optional>

#include "agent/frontends/api/protocol/data.h"

namespace muster::api {

class DataBackend {
public:
    using ReadDone = std::function<void(const Result<DataReply>&)>;
    using WriteDone = std::function<void(const Result<DataWriteReply>&)>;

    virtual ~DataBackend() = default;

    virtual void read(DataRequest request, ReadDone done) = 0;
    // Sets the key, or deletes it if `value` is nullopt. Calls `done` once the change is stored.
    virtual void write(Bytes key, std::optional<Bytes> value, WriteDone done) = 0;
};

}  // namespace muster::api
