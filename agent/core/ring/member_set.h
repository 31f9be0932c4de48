// MemberSet holds everything that a ring lookup depends on: the members and the placement
// algorithm. It also computes their fingerprint (docs/protocol/ring.md, "Members" and
// "Fingerprint").
//
// A set is immutable and shared, so the owners, fingerprint and shares in one response are
// consistent. It is small and cheap to build even for thousands of members. The expensive points
// are built separately (agent/core/ring/ring.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "agent/core/cluster/tags/tags.h"
#include "swim/base/bytes.h"

namespace muster::ring {

enum class Algorithm : std::uint8_t {
    Vnodes = 0,      // a key belongs to the next point on a circle
    Rendezvous = 1,  // a key belongs to the member with the highest score
};
const char* to_string(Algorithm algorithm);  // "vnodes", "rendezvous"

// Share deviation 1/sqrt(448) = 4.7%, below 5%.
inline constexpr std::uint32_t default_vnodes = 448;
inline constexpr std::uint32_t max_vnodes = 65536;
inline constexpr std::uint32_t max_weight = 100;
inline constexpr std::size_t max_members = 65535;    // ranks take 16 bits; one value is reserved
inline constexpr std::size_t max_text_size = 65535;  // bytes in a name or a zone
// 256 MiB of points. This fits max_members at the default vnodes and weight.
inline constexpr std::uint64_t max_points = 1U << 25;

// A sentinel that is not the rank of any member.
inline constexpr std::uint32_t no_rank = 0xFFFFFFFF;

// How keys are assigned to members.
struct Placement {
    Algorithm algorithm = Algorithm::Vnodes;
    std::uint32_t vnodes = default_vnodes;  // points per unit of weight; 0 with Rendezvous

    bool operator==(const Placement&) const = default;
};

struct Member {
    Bytes name;
    std::uint32_t weight = 1;  // 0 to max_weight; a member of weight 0 owns no keys
    Bytes zone;
    bool bad_weight = false;  // the weight tag is invalid and counts as 1

    bool operator==(const Member&) const = default;
};

// Parses one to three decimal digits with a value from 0 to 100. Returns nullopt for anything else.
std::optional<std::uint32_t> parse_weight(BytesView text);

// The names of the tags that hold a member's weight and zone.
struct MemberTags {
    Bytes weight = "weight";
    Bytes zone = "zone";

    bool operator==(const MemberTags&) const = default;
};
// Builds a Member from its tags. The weight defaults to 1 and the zone to "". A drained member has
// weight 0 regardless of its tags.
Member member_of(BytesView name, const cluster::Tags& tags, const MemberTags& tag_names,
                 bool drained);

class MemberSet {
public:
    // `members` may be in any order. If a name repeats, the last entry wins. A member whose name or
    // zone exceeds max_text_size is dropped, because the fingerprint encodes lengths in 16 bits.
    MemberSet(Placement placement, std::vector<Member> members);

    const Placement& placement() const { return placement_; }
    // Returns the members sorted bytewise by name. A member's rank is its index in this vector.
    const std::vector<Member>& members() const { return members_; }
    std::uint64_t fingerprint() const { return fingerprint_; }
    std::uint64_t total_weight() const { return total_weight_; }
    // Returns the rank of the member `name`, or no_rank if there is none.
    std::uint32_t find(BytesView name) const;
    std::size_t memory() const;  // approximate size in bytes
    // Also compares `bad_weight`, which the fingerprint omits, because it is shown to users.
    bool operator==(const MemberSet&) const = default;

private:
    Placement placement_;
    std::vector<Member> members_;
    std::uint64_t total_weight_ = 0;
    std::uint64_t fingerprint_ = 0;
};
using SharedMembers = std::shared_ptr<const MemberSet>;

// Formats a fingerprint as 16 hexadecimal digits, such as "9f0c3d2a51b87e64".
std::string fingerprint_text(std::uint64_t fingerprint);

}  // namespace muster::ring
