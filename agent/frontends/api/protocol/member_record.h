// Encodes members for the `members` reply and for stream records. Encoding::Serf has exactly the
// fields of docs/protocol/rpc.md section 4; the other encodings add muster's. Written by hand
// instead of from a field table, for speed.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "agent/core/cluster/membership/events.h"
#include "agent/platform/format/encoder.h"

namespace muster::api {

struct PastInfo;

// `name` and `tags` are views, so a record must not outlive the member that it was made from.
struct MemberRecord {
    BytesView name;
    Endpoint endpoint;
    BytesView tags;  // encoded
    swim::Versions versions;
    cluster::Status status = cluster::Status::None;
    bool suspect = false;
    std::uint32_t incarnation = 0;
    std::optional<std::int64_t> since_ns;  // Unix time; nullopt in a stream record
    bool self = false;
    // The Unix time until which the member is held out, or nullopt if it is not held out. It is 0
    // while the member is suspected, because the hold time is paused then.
    std::optional<std::int64_t> held_until_ns = {};
};

void write_member(format::Encoder& encoder, const MemberRecord& member);
// Writes the body of a `members` reply. `index` is the view's index.
void write_members(format::Encoder& encoder, std::span<const MemberRecord> members,
                   std::uint64_t index);
// Writes the body of a `members-at` reply. `seq` is the last change that it includes.
void write_past_members(format::Encoder& encoder, std::span<const MemberRecord> members,
                        std::uint64_t seq, const PastInfo& past);

}  // namespace muster::api
