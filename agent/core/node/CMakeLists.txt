# One cluster member: SWIM, the cluster layer, the election and the rings. Each feature adds the
# sources of its driver/ folder. Pure.
add_library(muster_node STATIC
    churn_counters.cpp
    deferred_events.cpp
    drain_timer.cpp
    effects.cpp
    election_driver.cpp
    features.cpp
    internal_responder.cpp
    join_coordinator.cpp
    join_guard.cpp
    joins.cpp
    leader_requests.cpp
    local_metadata.cpp
    missing_members.cpp
    node.cpp
    node_rename.cpp
    node_stats.cpp
    rejoin.cpp
    remote_members.cpp
    repaired_events.cpp
    ring_updater.cpp
    search.cpp
    snapshot.cpp
    snapshot_builder.cpp
    snapshot_tracker.cpp
    stand_in.cpp
    start_origin.cpp
    start_phase.cpp)
target_link_libraries(muster_node PUBLIC muster_cluster muster_data muster_election muster_hosts muster_kv muster_locks muster_remote muster_ring muster_services muster_swim)
