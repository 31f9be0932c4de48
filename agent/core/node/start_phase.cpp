#include "agent/core/node/start_phase.h"

namespace muster {

namespace {

// What a node may answer from. Each level includes those before it.
enum class Knowledge : std::uint8_t {
    Nothing,
    Itself,   // it may serve its own service instances, and no longer presumes any member alive
    View,     // it is ready, and takes the members that it has not reached for failed
    Cluster,  // it may also conclude that there are no voters or no settings
};

struct PhaseRules {
    Knowledge knowledge;
    StartPhase after_no_seeds;
    StartPhase after_timeout;
};

bool is_new(StartOrigin origin) {
    return origin == StartOrigin::New || origin == StartOrigin::Invited;
}

// Returns the phase of a node that has no view yet, and no seed to wait for. A node that expects
// other members keeps its phase, because they can find it without a seed.
StartPhase without_seeds(StartPhase phase, StartOrigin origin) {
    const bool expects_nobody = origin == StartOrigin::New || origin == StartOrigin::Survivor;
    return expects_nobody ? StartPhase::NewCluster : phase;
}

// StartEvent::StateMerged leads from every phase to Joined. The origin affects only the other
// transitions.
PhaseRules rules_of(StartPhase phase, StartOrigin origin = StartOrigin::New) {
    using Phase = StartPhase;
    // A node that has lost sight of its peers cannot know what they have stored.
    const Phase after_wait =
        origin == StartOrigin::Member ? Phase::AloneAfterRestart : Phase::NewCluster;
    switch (phase) {
        // A node that has been in a cluster stops waiting, or the first host to boot after a power
        // cut would never become ready. A new node must not, because its empty view would pass for
        // the cluster's.
        case Phase::Searching:
            return {.knowledge = Knowledge::Nothing,
                    .after_no_seeds = without_seeds(phase, origin),
                    .after_timeout = is_new(origin) ? Phase::Unanswered : Phase::AloneAfterRestart};
        case Phase::Unanswered:
            return {.knowledge = Knowledge::Itself,
                    .after_no_seeds = without_seeds(phase, origin),
                    .after_timeout = phase};
        case Phase::AloneAfterRestart:
            return {
                .knowledge = Knowledge::View, .after_no_seeds = after_wait, .after_timeout = phase};
        case Phase::NewCluster:
        case Phase::Joined:
            break;
    }
    return {.knowledge = Knowledge::Cluster, .after_no_seeds = phase, .after_timeout = phase};
}

}  // namespace

StartPhase next_phase(StartPhase phase, StartEvent event, StartOrigin origin) {
    switch (event) {
        case StartEvent::NoSeeds:
            return rules_of(phase, origin).after_no_seeds;
        case StartEvent::Timeout:
            return rules_of(phase, origin).after_timeout;
        case StartEvent::StateMerged:
            break;
    }
    return StartPhase::Joined;
}

bool is_looking(StartPhase phase) {
    return rules_of(phase).knowledge == Knowledge::Nothing;
}

bool has_view(StartPhase phase) {
    return rules_of(phase).knowledge >= Knowledge::View;
}

bool knows_cluster(StartPhase phase) {
    return rules_of(phase).knowledge == Knowledge::Cluster;
}

bool awaits_members(StartPhase phase, StartOrigin origin) {
    return is_looking(phase) && origin != StartOrigin::Survivor;
}

bool is_outsider(StartPhase phase, StartOrigin origin, bool has_left) {
    return is_new(origin) ? !has_view(phase) : has_left && awaits_members(phase, origin);
}

}  // namespace muster
