// Invariants checks the rules that every node must satisfy at every step, under any fault.
//
// After each input to a node, it compares the node's current view with its previous view and the
// events in between. agent/sim/event_checker.h lists the rules. It only observes the world.
// Violations are recorded as text, except that a node's broken internal invariant aborts in
// Node::check(). For properties that hold only under conditions, see tests/sim/guarantees.h.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "agent/sim/event_checker.h"
#include "agent/sim/world.h"

namespace muster::sim {

class Invariants {
public:
    // REQUIRES: no host has booted yet, and `world` does not run after this object is destroyed.
    explicit Invariants(World& world);
    Invariants(const Invariants&) = delete;
    Invariants& operator=(const Invariants&) = delete;

    // Returns descriptions of the first few violations. Empty if all invariants held.
    const std::vector<std::string>& broken() const { return broken_; }
    std::uint64_t steps() const { return steps_; }

private:
    struct Observer {
        RunId run_id = 0;
        EventChecker checker;
        std::uint64_t changes = 0;
    };

    void check(HostId host, const Effects& effects);
    void reset_checker(HostId host);
    TimePoint clock(HostId host) const;
    void check_members(HostId host, Observer& observer, const Effects& effects);

    World& world_;
    std::vector<Observer> observers_;
    std::vector<MemberView> members_;
    std::vector<std::string> broken_;
    std::uint64_t steps_ = 0;
};

}  // namespace muster::sim
