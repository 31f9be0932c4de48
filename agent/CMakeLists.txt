add_subdirectory(format)
add_subdirectory(os)
add_subdirectory(log)
add_subdirectory(process)
add_subdirectory(net)
add_subdirectory(election)
add_subdirectory(cluster)
add_subdirectory(ring)
add_subdirectory(history)
add_subdirectory(node)
add_subdirectory(sim)
add_subdirectory(events)
add_subdirectory(store)
add_subdirectory(journal)
add_subdirectory(hooks)
add_subdirectory(api)
add_subdirectory(diagnostics)
add_subdirectory(client)
add_subdirectory(http)

# The agent: runs the node, performs its effects and serves the API.
add_library(muster_agent STATIC
    agent.cpp
    agent_end.cpp
    agent_rings.cpp
    agent_start.cpp
    backend.cpp
    backend_hooks.cpp
    backend_leader.cpp
    backend_story.cpp
    joining.cpp
    keys.cpp
    perform.cpp
    ring_desk.cpp
    stats.cpp)
target_link_libraries(muster_agent
    PUBLIC muster_api muster_diagnostics muster_hook_runner muster_journal muster_log muster_net muster_node muster_store
    PRIVATE muster_asio muster_http muster_version)
