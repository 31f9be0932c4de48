add_subdirectory(format)
add_subdirectory(os)
add_subdirectory(log)
add_subdirectory(process)
add_subdirectory(net)
add_subdirectory(election)
add_subdirectory(locks)
add_subdirectory(cluster)
add_subdirectory(ring)
add_subdirectory(services)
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
add_subdirectory(dns)
add_subdirectory(http)

# The agent: runs the node (runtime/) and serves the API from it (controllers/).
add_library(muster_agent STATIC
    agent.cpp
    controllers/config_reloader.cpp
    controllers/history_controller.cpp
    controllers/leader_controller.cpp
    controllers/lock_controller.cpp
    controllers/member_controller.cpp
    controllers/messaging_controller.cpp
    controllers/pending_join.cpp
    controllers/ring_cache.cpp
    controllers/ring_controller.cpp
    controllers/service_controller.cpp
    controllers/stats.cpp
    controllers/status_controller.cpp
    runtime/address_watch.cpp
    runtime/discovery.cpp
    runtime/event_loop.cpp
    runtime/event_recorder.cpp
    runtime/gossip_transport.cpp
    runtime/health_monitor.cpp
    runtime/heap_trimmer.cpp
    runtime/hook_context.cpp
    runtime/keyring_updater.cpp
    runtime/loss_reporter.cpp
    runtime/mdns_discovery.cpp
    runtime/node_driver.cpp
    runtime/notice_log.cpp
    runtime/reply_barrier.cpp
    runtime/saved_checks.cpp
    runtime/service_monitor.cpp
    runtime/shutdown.cpp)
target_link_libraries(muster_agent
    PUBLIC muster_api muster_check_runner muster_diagnostics muster_hook_runner muster_journal muster_log muster_net muster_node muster_store
    PRIVATE muster_asio muster_dns muster_http muster_version)
