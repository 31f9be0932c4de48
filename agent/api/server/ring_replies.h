// The bodies of replies about rings. Written off the loop's thread: they read the rings, and what
// they are given, alone. The reading side is agent/api/messages/ring_reader.h.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "agent/api/backend/ring.h"
#include "agent/api/messages/ring_messages.h"
#include "agent/events/subscriber.h"
#include "agent/format/encoder.h"
#include "agent/ring/ring.h"
#include "agent/ring/rings.h"
#include "agent/ring/status.h"

namespace muster::api {

// What is known of a ring on the loop's thread, when it was asked for.
struct RingFacts {
    Bytes ring;
    ring::SharedMembers in_use;
    std::int64_t since_ns = 0;             // since 1970; 0: of a former one nobody knows
    std::optional<std::uint64_t> pending;  // the fingerprint of what is to be used
    Duration pending_in{};                 // so soon
    std::uint32_t replicas = 1;
    std::vector<Bytes> held;  // held out by this agent, sorted
    Bytes self;               // who answers
};

// `pending`: what is to be used; null: nothing else.
void write_ring(format::Encoder& encoder, const RingFacts& facts, const ring::Ring& ring,
                const ring::Ring* pending);
void write_ring_owners(format::Encoder& encoder, const RingOwnersRequest& request,
                       const RingFacts& facts, const ring::Ring& ring);
// The set of members as the request would have it. The error: there is no such member.
Result<ring::SharedMembers> changed_set(const ring::MemberSet& now, const RingDiffRequest& request);
void write_ring_diff(format::Encoder& encoder, const Bytes& name, const ring::Ring& before,
                     const ring::Ring& after);
// `points`: of the ring in use; none where only its members are asked for.
void write_ring_export(format::Encoder& encoder, const RingExportRequest& request,
                       const RingFacts& facts, const ring::Points& points);
void write_ring_status(format::Encoder& encoder, const RingFacts& facts,
                       const ring::Agreement& agreement);

// The record of a stream.
void write_ring_change(format::Encoder& encoder, const events::RingChange& change,
                       std::int64_t wall_ns);

// `until_ns`: since 1970; none: it is not drained, or nobody has said until when.
void write_drain(format::Encoder& encoder, bool active, std::optional<std::int64_t> until_ns);
// In place of any of them, with an error in the header.
void write_nothing(format::Encoder& encoder);

// Names of owners in one reply: a request of a megabyte may ask for far more than fit the memory.
inline constexpr std::uint64_t max_told_owners = std::uint64_t{1} << 17;
// Moves told in one reply; if there are more, none is.
inline constexpr std::size_t max_told_moves = 16384;

}  // namespace muster::api
