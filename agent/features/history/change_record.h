// ChangeRecord is a Change in the API's representation, which clients read from replies and hooks
// receive on standard input. The event name is a string, so a record can hold events that this
// version does not know. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/features/history/change.h"
#include "agent/platform/format/encoder.h"
#include "agent/platform/format/escape.h"
#include "swim/base/bytes.h"

namespace muster::history {

struct ChangeRecord {
    std::uint64_t seq = 0;
    std::int64_t wall_ns = 0;
    std::int64_t clock_ns = 0;  // on the host's monotonic clock
    Bytes event;                // "member-join", ...
    Bytes subject;              // name of the member, leader, ring or user event
    Bytes from;
    Bytes to;
    std::uint64_t incarnation = 0;
    Bytes addr;
    std::uint64_t port = 0;
    Bytes cause;
    Bytes by;
    std::vector<Bytes> others;
    std::uint64_t health = 0;
    format::TextMap tags;
    std::optional<format::TextMap> tags_before;  // nullopt if the tags did not change
    std::uint64_t number = 0;                    // as in Change, but 0 for a ring
    std::uint64_t number_before = 0;
    Bytes fingerprint;
    Bytes fingerprint_before;
    Bytes payload;
};

ChangeRecord record_of(const Change& change);

// These test the event's Category.
bool is_member_event(const ChangeRecord& change);
bool is_leader_event(const ChangeRecord& change);
bool is_reachability_event(const ChangeRecord& change);
// Returns the address of the host that claims the name in a conflict, such as "10.0.0.9:7946".
std::string claimant_address(const ChangeRecord& change);

// Writes the record as a JSON object.
void write_json(format::Encoder& json, const ChangeRecord& change);
// Returns the line that `muster history --format json` prints, without the newline.
std::string to_json(const ChangeRecord& change);

// Converts a record back to a Change, so that `muster watch` can give its command the same input as
// the agent gives a hook. Returns nullopt if this version does not know the event. A record lacks
// the protocol versions and whether the address had its long form, so those are lost.
std::optional<Change> change_from(const ChangeRecord& record);

}  // namespace muster::history
