// Mirror is a voter's copy of the leader's table: a complete snapshot, plus the later changes
// without a gap (docs/internals/locks.md, rules 15 and 16). It is kept only in memory. Its entries
// never expire, because renewals are not mirrored.
//
// Pure. The caller passes on only messages of the voter's own cluster.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "agent/features/locks/snapshot.h"

namespace muster::locks {

// The leader sends at most this many changes beyond the last acknowledged one.
inline constexpr ChangeNumber max_unacknowledged = 256;

class Mirror {
public:
    // REQUIRES: `nonce` is random, and differs in each run of the agent.
    explicit Mirror(std::uint64_t nonce) : nonce_(nonce) {}

    // Returns true if the leader is waiting for an acknowledgement of this page.
    bool on_page(TimePoint now, MirrorPage page);
    void on_update(TimePoint now, const MirrorUpdate& update);
    MirrorAck ack(election::VoterId self) const;
    // Returns the mirror of `epoch`, which has no pages if this voter lacks it.
    TableSnapshot snapshot(TimePoint now, const Epoch& epoch) const;

    // Asserts the invariants. Only tests call it. It assumes that no message was forged.
    void check() const;

private:
    struct Received {
        TableEntry entry;
        TimePoint at;
    };

    void apply(const Received& change);

    const std::uint64_t nonce_;
    Epoch epoch_;
    ChangeNumber number_ = 0;
    std::map<std::pair<Bytes, Id>, Received> entries_;
    GraceLeft grace_;  // as of installed_at_
    TimePoint installed_at_;
    std::map<ChangeNumber, Received> early_;  // the changes after a gap
    TableSnapshot incoming_;
};

}  // namespace muster::locks
