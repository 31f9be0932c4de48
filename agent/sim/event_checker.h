// EventChecker checks that one node's events, member list and counters are consistent over time, as
// an API client would see them.
//
// It does not depend on World. The caller passes in the node's output, and the checker records a
// violation for each broken rule (docs/detection.md, "Invariants, precisely"):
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

#include "agent/node/node.h"

namespace muster::sim {

class Ledger {
public:
    struct Terms {
        Duration reaped_after{};    // a member may be forgotten this long after it departed
        std::size_t queue_max = 0;  // limit of the intent, event and query queues
    };
    struct Complaint {
        Bytes about;  // empty if the violation concerns the node as a whole
        std::string what;
    };

    explicit Ledger(Terms terms) : terms_(terms) {}

    // Sets the number of member names that exist in the simulation.
    void set_names(std::size_t names) { names_ = names; }

    // Records the members that a node restored from its snapshot. They are listed as gone without
    // any event, and the SWIM layer does not know them.
    void recall(std::span<const MemberView> members);
    // Checks the events of one input. `index` is the index of the view after that input.
    void hear(TimePoint now, std::span<const MemberEvent> events, std::uint64_t index);
    void hear(std::span<const cluster::HeardEvent> events);
    // Checks one listed member. `self_active` means that the node is running and not leaving.
    void look(TimePoint now, const MemberView& member, bool stays);
    // Checks the full member list and the counters.
    void look(TimePoint now, std::span<const MemberView> members, const NodeStats& stats,
              bool stays);
    void look(const NodeStats& stats);

    std::uint64_t index() const { return index_; }
    // Returns the violations found since the last call.
    std::vector<Complaint> take() { return std::exchange(complaints_, {}); }

private:
    struct Report {
        cluster::Status status = cluster::Status::None;
        std::uint32_t incarnation = 0;
        Endpoint endpoint;
        TimePoint departed{};  // time of the last departure; zero if the member is present
    };

    void hear(TimePoint now, const MemberEvent& event);
    bool reaped(TimePoint now, const Report& report) const;
    void complain(BytesView about, std::string what);

    Terms terms_;
    std::size_t names_ = 0;
    std::uint64_t index_ = 0;
    std::map<Bytes, Report, std::less<>> view_;
    std::set<std::tuple<cluster::LamportTime, Bytes, Bytes>> told_;
    std::vector<Complaint> complaints_;
};

}  // namespace muster::sim
