// MissedMoves accepts a change of address that this node has missed while it was cut off. It has
// not seen the leave of the old address, so it would take the new one for a name conflict until it
// has reaped the member (docs/internals/detection.md, "A missed move").
//
// The new address is accepted once a third member lists it with a higher incarnation, this node
// has suspected or failed the member, and several pings to the old address have gone unanswered.
// An answer proves that two hosts have the name, which is then reported as a conflict. If this node
// has heard of the address in another way, it first asks a third member for its table. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "swim/member_table.h"
#include "swim/membership.h"
#include "swim/pinger.h"
#include "swim/push_pull.h"
#include "swim/slowdown.h"

namespace muster::swim {

class MissedMoves {
public:
    MissedMoves(const Config& config, MemberTable& table, Membership& membership, Pinger& pinger,
                PushPull& push_pull, const Slowdown& slowdown)
        : config_(config),
          table_(table),
          membership_(membership),
          pinger_(pinger),
          push_pull_(push_pull),
          slowdown_(slowdown) {}

    // Starts to check the moves that a merge has reported. Call after each input.
    void start_checks(TimePoint now, Output& out);
    void ack(std::uint32_t sequence, Output& out);
    void tick(TimePoint now, Output& out);
    TimePoint next_deadline() const;

private:
    struct Check {
        ReportedMove move;
        bool was_suspected = false;             // or failed, at any time during the check
        std::vector<std::uint32_t> pings = {};  // their sequence numbers
        TimePoint due = {};
    };

    Duration ping_interval() const { return slowdown_.scale(config_.probe_timeout) / 2; }
    void ask_third_member(TimePoint now, const Check& check);
    // Returns false once the check has ended.
    bool advance(TimePoint now, Check& check, Output& out);

    const Config& config_;
    MemberTable& table_;
    Membership& membership_;
    Pinger& pinger_;
    PushPull& push_pull_;
    const Slowdown& slowdown_;
    std::map<Bytes, Check> checks_;  // by the member's name
};

}  // namespace muster::swim
