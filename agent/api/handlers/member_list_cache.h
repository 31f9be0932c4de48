// All members of the backend, as the body of a reply: encoded once for each index and encoding, and
// then shared by all who ask. Loop thread only.
#pragma once

#include <array>
#include <cstdint>

#include "agent/api/backend/backend.h"
#include "agent/api/server/reply_sink.h"
#include "agent/format/encoder.h"

namespace muster::api {

class MemberListCache {
public:
    // REQUIRES: the backend outlives this.
    explicit MemberListCache(const Backend& backend) : backend_(&backend) {}

    // The body of the reply to `members`, as of now.
    SharedBytes all(format::Encoding encoding);

private:
    const Backend* backend_;
    std::uint64_t index_ = 0;    // that bodies_ are of
    std::int64_t epoch_ns_ = 0;  // of the calendar that their dates are by
    std::array<SharedBytes, format::encoding_count> bodies_;
};

}  // namespace muster::api
