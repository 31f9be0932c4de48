# The simulated world: clock, network, nodes. Decides: pure.
add_library(muster_sim STATIC
    bounds.cpp
    disk.cpp
    invariants.cpp
    leadership.cpp
    ledger.cpp
    network.cpp
    promises.cpp
    report.cpp
    scenarios.cpp
    stage.cpp
    streams.cpp
    tally.cpp
    transcript.cpp
    world.cpp
    world_election.cpp
    world_faults.cpp
    world_requests.cpp
    world_view.cpp
    world_wire.cpp)
target_link_libraries(muster_sim PUBLIC muster_node)
