# The simulator: nodes on a virtual clock, network and disk. Pure.
add_library(muster_sim STATIC
    bounds.cpp
    convergence.cpp
    disk.cpp
    event_checker.cpp
    host.cpp
    invariants.cpp
    leadership.cpp
    network.cpp
    report.cpp
    run_stats.cpp
    scenario_runner.cpp
    scenarios.cpp
    streams.cpp
    transcript.cpp
    world.cpp)
target_link_libraries(muster_sim PUBLIC muster_node)
