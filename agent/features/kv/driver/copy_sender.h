// CopySender sends this member's small writes of the shared settings directly to the members that
// have asked for them (docs/internals/settings.md, "Direct copies"). Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "agent/features/kv/map.h"
#include "swim/base/token_bucket.h"

namespace muster::swim {
class Swim;
struct Member;
struct Output;
}  // namespace muster::swim

namespace muster::kv {

class CopySender {
public:
    // REQUIRES: `swim` outlives this object.
    explicit CopySender(swim::Swim& swim) : swim_(swim) {}

    // Records for which of its incarnations a member asks for copies, if for any. A restart raises
    // the incarnation, and the new run may be a version that rejects them.
    void set_subscription(const Bytes& member, std::optional<std::uint32_t> incarnation);
    // Call when the member's tag shows a new root. That raises its incarnation without a restart.
    void on_announcement(const swim::Member& member);

    // Queues stored writes. `root` is the map's root before them.
    void add(std::uint64_t root, const std::vector<Record>& records);
    // Forgets the queued writes. Returns false if there were none.
    bool discard();
    bool has_unsent() const { return !unsent_.empty(); }

    // Sends the queued writes in one packet, or else forgets them. Returns true if every live
    // musterd was sent them. REQUIRES: next_deadline() has come.
    bool send(TimePoint now, swim::Output& out);
    TimePoint next_deadline() const;

private:
    swim::Swim& swim_;
    std::map<Bytes, std::uint32_t> subscribers_;  // only live members
    std::map<KeyHash, Record> unsent_;
    std::uint64_t base_ = 0;  // the root before `unsent_`
    TimePoint batch_until_ = TimePoint::min();
    TokenBucket rounds_{std::chrono::milliseconds(50), 16};
};

}  // namespace muster::kv
