// MemberListCache holds the body of the reply to `members`. It is encoded once for each index and
// encoding, and shared by all clients.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <vector>

#include "agent/frontends/api/backend/backend.h"
#include "agent/frontends/api/protocol/member_record.h"
#include "agent/frontends/api/server/reply_sink.h"

namespace muster::api {

// Returns the current members. The records refer to the node's memory, so they are valid only until
// its next input.
std::vector<MemberRecord> member_records(const Backend& backend);
SharedBytes encode_members(std::span<const MemberRecord> members, std::uint64_t index,
                           format::Encoding encoding);

class MemberListCache {
public:
    // REQUIRES: `backend` outlives the cache.
    explicit MemberListCache(const Backend& backend) : backend_(&backend) {}

    SharedBytes all(format::Encoding encoding);
    const Backend& backend() const { return *backend_; }

private:
    const Backend* backend_;
    std::uint64_t index_ = 0;    // the index of bodies_
    std::int64_t epoch_ns_ = 0;  // changes when the wall clock is stepped, which moves their times
    std::array<SharedBytes, format::encoding_count> bodies_;
};

}  // namespace muster::api
