// Decodes the input as a ring status, as holds and as a ring's members. Decoded values must survive
// a round trip. Any member list must give a valid ring, and an incremental update must give the
// same ring as a full build.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <numeric>

#include "agent/core/cluster/hold_out/flap_damper.h"
#include "agent/core/ring/diff.h"
#include "agent/core/ring/status.h"
#include "swim/base/assert.h"

using namespace muster;
using namespace muster::ring;

namespace {

void status(BytesView bytes) {
    if (const auto answer = decode_status(bytes)) {
        const Bytes once = encode_status(*answer, 1U << 20U);
        const auto again = decode_status(once);
        MUSTER_ASSERT(again && again->rings == answer->rings && again->held == answer->held);
        MUSTER_ASSERT(encode_status(*answer, 200).size() <= 200);
    }
}

void holds(BytesView bytes) {
    swim::Scratch scratch;
    const Bytes message = "\x02\x81\xaaMusterHeld" + Bytes(bytes);
    if (const auto state = cluster::decode_push_pull(message, scratch))
        for (const cluster::HeldTime& each : state->held)
            MUSTER_ASSERT(each.remaining <= cluster::max_hold_time);
}

// Each member's first byte is the length of its name, and the second is its weight.
std::vector<Member> members_of(BytesView bytes) {
    std::vector<Member> members;
    while (bytes.size() >= 2 && members.size() < 40) {
        Member member;
        const std::size_t size = octet(bytes[0]) % 16U;
        member.weight = octet(bytes[1]) % 4U;
        member.zone = bytes.substr(1, 1);
        member.name = bytes.substr(2, size);
        bytes.remove_prefix(std::min(bytes.size(), 2 + size));
        members.push_back(std::move(member));
    }
    return members;
}

SharedRing whole(Result<SharedRing> built) {
    MUSTER_ASSERT(built);
    (*built)->points().check();
    const std::vector<std::uint64_t> shares = (*built)->shares();
    const std::uint64_t sum = std::accumulate(shares.begin(), shares.end(), std::uint64_t{0});
    MUSTER_ASSERT(sum == ((*built)->points().size() > 0 ? circle_size : 0));
    return *std::move(built);
}

void rings(BytesView bytes) {
    const Placement function{Algorithm::Vnodes, 5};
    const auto half =
        std::make_shared<const MemberSet>(function, members_of(bytes.substr(0, bytes.size() / 2)));
    const auto all = std::make_shared<const MemberSet>(function, members_of(bytes));
    const SharedRing before = whole(Ring::build(half));
    const SharedRing after = whole(Ring::build(all));
    const SharedRing changed = whole(Ring::build(all, *before));
    MUSTER_ASSERT(changed->fingerprint() == after->fingerprint());
    MUSTER_ASSERT(moved_share(*changed, *after) == 0);
    MUSTER_ASSERT(moved_share(*before, *after) == difference(*before, *after).moved);
    std::vector<std::uint32_t> owners;
    changed->owners(bytes, {4, true}, owners);
    MUSTER_ASSERT(owners.empty() == (changed->owner(bytes) == no_rank));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    const BytesView input(reinterpret_cast<const char*>(bytes), size);
    status(input);
    holds(input);
    rings(input);
    return 0;
}
