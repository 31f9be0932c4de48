// The states through which a node finds its cluster, and what it may answer in each of them
// (docs/internals/start.md). start_phase.cpp has the table of both, and JoinCoordinator feeds it
// the events. The loss of members does not change the phase, so a node keeps its view. Pure.
#pragma once

#include <cstdint>

namespace muster {

enum class StartPhase : std::uint8_t {
    Searching,          // waits for a seed, a former member, or the cluster that has invited it
    Unanswered,         // is new, and has reached no seed within startup_period
    AloneAfterRestart,  // has been in a cluster, and has reached nobody within startup_period
    NewCluster,         // has no seed to wait for, and expects no other member
    Joined,             // has merged another member's state, including its Lamport clocks
};

// What the node knows of its cluster from its previous run (see start_origin.h).
enum class StartOrigin : std::uint8_t {
    New,         // has never known another member
    Invited,     // is new too, but knows that its cluster exists
    Survivor,    // knows that all other members are gone
    LastToStop,  // was alone when it stopped, but knows members that may have returned since
    Member,      // was with other members when it stopped
};

enum class StartEvent : std::uint8_t {
    NoSeeds,      // it has no seeds, or all of them lead to the node itself
    Timeout,      // startup_period has passed
    StateMerged,  // a push/pull with another member is complete, whichever side began it
};

// Returns the phase that follows an event. Every run begins in StartPhase::Searching.
StartPhase next_phase(StartPhase phase, StartEvent event, StartOrigin origin);

// Returns true while an answer from the node's view would be premature. This lasts for at most
// startup_period. Meanwhile the node picks its leader as if its saved members were alive.
bool is_looking(StartPhase phase);
// Returns true once the node's view is as good as waiting can make it. Readiness depends on this.
bool has_view(StartPhase phase);
// Returns true if the node knows who runs in its cluster, and so whether that has voters.
bool knows_cluster(StartPhase phase);
// Returns true while the node looks for its cluster, unless it knows that the members are gone.
// What it says about members and the leader may then change without a member event.
bool awaits_members(StartPhase phase, StartOrigin origin);
// Returns true while the node expects to meet a cluster that does not count it yet, because the
// node is new or its previous run has left.
bool is_outsider(StartPhase phase, StartOrigin origin, bool has_left);

}  // namespace muster
