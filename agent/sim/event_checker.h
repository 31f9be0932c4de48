// EventChecker checks that one node's events, member list and counters are consistent over time, as
// an API client would see them.
//
// It does not depend on World. The caller passes in the node's output, and the checker records a
// violation for each broken rule (docs/internals/detection.md, "Invariants"):
// - The view and the events agree. Each event starts from the status at which the previous one
//   ended, and only alive <-> leaving changes without an event. Indexes increase. As an exception,
//   a member that our join partner holds out first appears as failed without an event, because it
//   failed before we joined.
// - An incarnation never decreases, unless the address changes too or the member departed long
//   enough ago to be reaped. A member departs when it is first seen as failed or left. The view
//   does not show the SWIM state of a member that is held out.
// - A member that has left returns only with a higher incarnation, with a new address, or after it
//   was reaped.
// - A running node lists itself exactly once, as alive or leaving.
// - The counters match the member list.
// - Each user event is delivered once.
// - Queues are bounded, and no table has more entries than there are member names.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "agent/core/node/node.h"

namespace muster::sim {

class EventChecker {
public:
    struct Limits {
        Duration reaped_after{};    // a member may be forgotten this long after it departed
        std::size_t queue_max = 0;  // limit of the intent, event and query queues
    };
    struct Violation {
        Bytes member;  // empty if the violation concerns the node as a whole
        std::string message;
    };

    explicit EventChecker(Limits limits) : limits_(limits) {}

    // Sets the number of member names that exist in the simulation.
    void set_name_count(std::size_t name_count) { name_count_ = name_count; }

    // Records the members that a node restored from its snapshot. They are listed as gone without
    // any event, and the SWIM layer does not know them.
    void restore(std::span<const MemberView> members);
    // Checks the events of one input. `index` is the index of the view after that input.
    void observe(TimePoint now, std::span<const MemberEvent> events, std::uint64_t index);
    void observe(std::span<const cluster::IncomingEvent> events);
    // Checks one listed member. `self_active` means that the node is running and not leaving.
    void check(TimePoint now, const MemberView& member, bool self_active);
    // Checks the full member list and the counters.
    void check(TimePoint now, std::span<const MemberView> members, const NodeStats& stats,
               bool self_active);
    void check(const NodeStats& stats);

    std::uint64_t index() const { return index_; }
    // Returns the violations found since the last call.
    std::vector<Violation> take_violations() { return std::exchange(violations_, {}); }

private:
    struct MemberRecord {
        cluster::Status status = cluster::Status::None;
        std::uint32_t incarnation = 0;
        Endpoint endpoint;
        TimePoint departed{};  // time of the last departure; zero if the member is present
    };

    void observe(TimePoint now, const MemberEvent& event);
    bool reaped(TimePoint now, const MemberRecord& record) const;
    void add_violation(BytesView member, std::string message);

    Limits limits_;
    std::size_t name_count_ = 0;
    std::uint64_t index_ = 0;
    std::map<Bytes, MemberRecord, std::less<>> view_;
    std::set<std::tuple<cluster::LamportTime, Bytes, Bytes>> seen_user_events_;
    std::vector<Violation> violations_;
};

}  // namespace muster::sim
