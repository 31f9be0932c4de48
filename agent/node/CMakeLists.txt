# One member, made of the SWIM, cluster, election and ring layers. Inputs in, effects out. Pure.
add_library(muster_node STATIC
    effects.cpp
    election_driver.cpp
    internal_responder.cpp
    joins.cpp
    local_metadata.cpp
    node.cpp
    node_election_requests.cpp
    node_glue.cpp
    node_memory.cpp
    node_questions.cpp
    node_rename.cpp
    node_ring.cpp
    node_view.cpp
    reconnects.cpp
    rejoin.cpp
    snapshot.cpp
    snapshot_tracker.cpp)
target_link_libraries(muster_node PUBLIC muster_cluster muster_election muster_ring muster_swim)
